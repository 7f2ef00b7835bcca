// ctld/service.hpp — the controller as a whole: configuration, log, state, server, scheduler, effects, monitor.
#pragma once
#include <optional>
#include <string>

#include "base/result.hpp"
#include "daemon/options.hpp"

namespace flurm::ctld {

struct ServiceOptions {
  std::string config_file = "/etc/slurm/slurm.conf";
  daemon::Manner manner;
  bool keeps_updates = false;  // -R without a file: also recover what scontrol has changed of the configuration
  bool clear_state = false;  // -c: begin with no jobs and the nodes as configured
  std::string restore_file;  // -R FILE: only make the data directory, from this backup
  std::string next_job_id;   // of a restore
  bool holds = true, dry_run = false;
  std::optional<std::string> roll_back;  // only write the data directory as state files of this Slurm release
  std::string last_index;                // of the log entries to use for that
  bool shadow = false;            // --shadow
  bool checks_migration = false;  // only print whether the running Slurm can be taken over
};

/// Reads the configuration as run_service() does, and no more. Returns a line about this program.
/// Errors: as run_service() gives for a configuration that cannot be used.
Result<std::string> check_service(const ServiceOptions& options);

/// Runs the controller until it is told to stop; or restores a backup and prints what it held. Errors: what stopped the start, with the file, key or port at fault.
Result<void> run_service(const ServiceOptions& options);

}  // namespace flurm::ctld
