// state/jobs/rerun.hpp — the command of `flurm rerun`.
#pragma once
#include "model/job.hpp"

namespace flurm::state {

struct RerunJobs {
  JobId job;
};

void fields(codec::Archive& ar, RerunJobs& command);

}  // namespace flurm::state
