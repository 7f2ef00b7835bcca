// cli/drain.hpp — `flurm drain` and `flurm resume`, which are about job submission although their names suggest nodes.
#pragma once
#include <string>

namespace flurm::cli {

struct DrainOptions {
  std::string local_dir, reason;
  std::string argument;  ///< the reason without --reason, or what was meant as nodes
};

/// Both return the exit status.
int disable_submission(const DrainOptions& options);
int enable_submission(const DrainOptions& options);

}  // namespace flurm::cli
