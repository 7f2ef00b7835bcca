// state/jobs/job_purge.hpp — removes the records of jobs that ended more than MinJobAge ago.
//
// An array's own record stays as long as any of its tasks, and can be requeued all that time. If it was cancelled with
// open dependencies, the jobs that those name stay with it, because nothing else shows how they ended.
#pragma once
#include <cstdint>

#include "state/cluster_state.hpp"

namespace flurm::state {

/// Whether this is such a record. ClusterState::timed lists them, beside pending jobs.
bool may_outlive_awaited_jobs(const model::Job& job);

void purge_old_jobs(ClusterState& state);

/// Whether more than MaxJobCount finished tasks have a record.
bool has_surplus_tasks(const ClusterState& state);
/// Purges the oldest of them early, from the arrays that have the most. Their results stay (task_results.hpp).
void purge_surplus_tasks(ClusterState& state);

/// Call it when an ended job is requeued: the jobs that stayed for its dependencies can be purged again.
void release_awaited_jobs(ClusterState& state, const model::Job& ended);

}  // namespace flurm::state
