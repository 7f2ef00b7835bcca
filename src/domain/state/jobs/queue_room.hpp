// state/jobs/queue_room.hpp — the bounds on the number of jobs and of array tasks.
//
// An array counts as one job for MaxJobCount. The records of its tasks have their own bounds: the cluster's size for
// those that run, waiting_tasks_max() for those that wait, and an early purge for those that have ended
// (job_purge.hpp). When others have used up a bound, each user still has a tenth of it.
#pragma once
#include <cstdint>

#include "base/result.hpp"
#include "state/cluster_state.hpp"

namespace flurm::state {

struct SubmitJob;

/// Whether MaxJobCount leaves no room for another job.
bool is_queue_full(const ClusterState& state);

/// Errors: error_on_desc_to_record_copy, on which Slurm's clients try again; einval for an array that can never fit.
Result<void> check_room_for_job(const ClusterState& state, const SubmitJob& job);

/// How many waiting tasks of all arrays may have a record of their own.
std::uint64_t waiting_tasks_max(const ClusterState& state);

/// For `count` more such records of the user's arrays. Errors: disabled.
Result<void> check_room_for_tasks(const ClusterState& state, std::uint32_t uid, std::uint64_t count);

/// A requeue at a task's end cannot be refused. So an array with many requeued tasks is held when there is no room,
/// and starts no further ones.
void hold_crowded_array(ClusterState& state, JobId array);

}  // namespace flurm::state
