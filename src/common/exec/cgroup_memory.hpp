// exec/cgroup_memory.hpp — the memory limit of a job's cgroup, which can be lowered while the job runs.
#pragma once
#include "base/result.hpp"
#include "exec/cgroup_spec.hpp"

namespace flurm::exec {

/// Errors: as write_cgroup(); version 1 refuses a limit below the use.
Result<void> set_job_memory(const CgroupPath& path, const CgroupLimits& limits);

/// Lowers `limits` to those that the job's running steps have, so that a new step does not undo set_job_memory().
void keep_lower_job_memory(const CgroupPath& path, CgroupLimits& limits);

}  // namespace flurm::exec
