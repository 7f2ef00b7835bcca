// handlers/audit/config_changes.hpp — the audit requests of the command Configure. Most of slurm.conf is not in the
// state, so the controller that reads the files compares them.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "handlers/context/controller.hpp"

namespace flurm::ctld {

struct LoadedFiles {
  std::shared_ptr<const conf::Config> config;
  std::map<std::string, std::string> texts;  ///< by file name
};

/// Has the values of `scontrol show config` that differ, and the names of the changed files. Their text is never
/// recorded, because it can contain passwords.
std::shared_ptr<const state::audit::Request> audit_of_reconfiguration(const Controller& c, const LoadedFiles& previous,
                                                                      state::audit::Origin origin);
/// For the configuration with which a controller was started.
std::shared_ptr<const state::audit::Request> audit_of_start();

}  // namespace flurm::ctld
