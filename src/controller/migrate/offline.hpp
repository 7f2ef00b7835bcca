// migrate/offline.hpp — a rollback from a data directory, for when flurmctld does not start. Blocks.
#pragma once
#include <string>
#include <vector>
#include "base/result.hpp"
#include "conf/config.hpp"

namespace flurm::migrate {

struct OfflineRollback {
  std::string data_dir;
  std::string release;                   ///< empty: the one that was taken over
  std::uint64_t last_index = 0;          ///< 0: the whole log
  std::vector<std::string> controllers;  ///< the names of all members
};

/// Writes Slurm's state files and lets slurmctld start. The data directory is only read. Can be repeated until
/// slurmctld has run. Returns what it did. Errors: einval (a controller is running, or the state is out of date),
/// corrupt, io.
Result<std::string> roll_back_offline(const OfflineRollback& rollback, const conf::Config& config);

/// The log does not record an offline rollback, so a controller that started with it would manage the jobs again.
/// Errors: einval, until `data_dir` has been found empty once.
Result<void> check_not_rolled_back(const conf::Config& config, const std::string& controller,
                                   const std::string& data_dir);

}  // namespace flurm::migrate
