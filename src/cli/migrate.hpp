// cli/migrate.hpp — `flurm migrate`. The controller does the steps; this starts the daemons, orders, waits and tells.
#pragma once
#include <string>

#include "base/result.hpp"

namespace flurm::cli {

struct MigrateOptions {
  std::string config_file;  ///< empty: as for all commands
  std::string partitions, nodes, release;
  std::string start;  ///< a shell's command that starts slurmctld; empty: `slurmctld -R`
  bool address_moves = false, separate_limits = false, json = false;
  bool force = false;  ///< do not compare `release` with the installed slurmctld
  bool offline = false;
  std::string index;  ///< of the last log entry that an offline rollback uses; empty: all
};

/// verb: check, status, sync, roll-back, or a mode.
Result<void> migrate(const std::string& verb, const MigrateOptions& options);

}  // namespace flurm::cli
