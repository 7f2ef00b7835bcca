// state/jobs/queue_room.hpp — the bounds on the number of jobs and of array tasks.
//
// An array counts as one job for MaxJobCount. The records of its tasks have their own bounds: the cluster's size for
// those that run, waiting_tasks_max() for those that wait, and an early purge for those that have ended
// (job_purge.hpp).
#pragma once
#include <cstdint>
#include <vector>

#include "base/result.hpp"
#include "state/cluster_state.hpp"

namespace flurm::state {

/// Whether MaxJobCount leaves no room for another job.
bool is_queue_full(const ClusterState& state);

/// For a new job, or an array of `tasks`. Errors: error_on_desc_to_record_copy, on which Slurm's clients try again;
/// einval for an array that can never fit.
Result<void> check_room_for_job(const ClusterState& state, std::uint32_t tasks,
                                const std::vector<model::Dependency>& dependencies);

/// How many waiting tasks of all arrays may have a record of their own.
std::uint64_t waiting_tasks_max(const ClusterState& state);

/// For `count` more such records. Errors: disabled.
Result<void> check_room_for_tasks(const ClusterState& state, std::uint64_t count);

/// For the tasks of an array's record, when it gets new dependencies. Errors: disabled.
Result<void> check_room_for_dependencies(const ClusterState& state, const model::Job& job,
                                         const std::vector<model::Dependency>& dependencies);

/// A requeue cannot be refused. So an array whose requeued tasks reach the bound is held, and starts no further ones.
void hold_crowded_array(ClusterState& state, JobId array);

}  // namespace flurm::state
