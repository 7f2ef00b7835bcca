// daemon/log_dir.hpp — the keys of flurm.conf that every daemon reads: LogDir, and the exemptions.
#pragma once
#include <string>

#include "conf/exemptions.hpp"

namespace flurm::daemon {

/// <LogDir>/<name>.log; empty where there is no LogDir. conf_file: any in the folder of flurm.conf. FLURM_LOG_DIR goes
/// before it. A flurm.conf that cannot be read has none: the controller says what is wrong with it.
std::string default_log_file(const std::string& conf_file, const std::string& name);

/// Of the same file and the environment.
conf::Exemptions read_exemptions(const std::string& conf_file);

}  // namespace flurm::daemon
