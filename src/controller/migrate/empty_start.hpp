// migrate/empty_start.hpp — whether a controller may replace slurmctld without a migration. With an empty state, or one
// that is older than Slurm's, it would kill every job that it finds on the nodes, and lose the queue.
#pragma once
#include <string>
#include <vector>

#include "base/result.hpp"

namespace flurm::migrate {

/// Succeeds if Slurm has saved no unfinished job in this directory since the controller last wrote its state.
/// `log_directories`: its data directory, and its copy if it keeps one. Blocks, and changes nothing.
/// Errors: einval, with the remedies; also if Slurm's job state cannot be read.
Result<void> check_slurms_jobs(const std::string& state_save_location, const std::vector<std::string>& log_directories);

}  // namespace flurm::migrate
