// cli/rerun.hpp — `flurm rerun`: runs a failed job, or an array's failed tasks, again.
#pragma once
#include <string>

#include "base/result.hpp"
#include "cli/control.hpp"

namespace flurm::cli {

struct RerunCommand {
  std::string job, local_dir;
  Fields options;  ///< as the request has them
  bool yes = false, json = false;
};

/// A purged job is submitted again with this host's sbatch.
Result<void> rerun_job(const RerunCommand& command);

}  // namespace flurm::cli
