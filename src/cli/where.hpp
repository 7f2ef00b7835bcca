// cli/where.hpp — `flurm where`: what is free, and when a job would start in each partition.
#pragma once
#include <vector>

#include "cli/observe.hpp"

namespace flurm::cli {

/// `arguments`: as for sbatch; the first that names a script ends them.
Result<void> print_availability(const ObserveOptions& options, const std::vector<std::string>& arguments);

}  // namespace flurm::cli
