// daemon/log_dir.hpp — LogDir of flurm.conf: where logs go that slurm.conf, or slurmdbd.conf, names no file for.
#pragma once
#include <string>

namespace flurm::daemon {

/// <LogDir>/<name>.log; empty where there is no LogDir. conf_file: any in the folder of flurm.conf. FLURM_LOG_DIR goes
/// before it. A flurm.conf that cannot be read has none: the controller says what is wrong with it.
std::string default_log_file(const std::string& conf_file, const std::string& name);

}  // namespace flurm::daemon
