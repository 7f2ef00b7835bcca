// migrate/empty_start.hpp — whether a controller without state may replace slurmctld. It would kill every job that it
// finds on the nodes, and lose the queue.
#pragma once
#include <string>

#include "base/result.hpp"

namespace flurm::migrate {

/// Succeeds if Slurm saved no unfinished job in this directory. Blocks, and changes nothing.
/// Errors: einval, with the remedies; also if Slurm's job state cannot be read.
Result<void> check_empty_start(const std::string& state_save_location);

}  // namespace flurm::migrate
