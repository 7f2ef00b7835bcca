// cli/config_plan.hpp — `flurm config plan`: what a reconfiguration would do to the running cluster.
#pragma once
#include <string>

#include "base/result.hpp"

namespace flurm::cli {

struct PlanOptions {
  std::string file, local_dir;
  bool json = false;
};

/// Prints the plan and changes nothing. Returns whether running jobs are affected or pending ones blocked.
/// Errors: those for which the controller would reject the file; as order().
Result<bool> config_plan(const PlanOptions& options);

}  // namespace flurm::cli
