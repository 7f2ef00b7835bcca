// state/jobs/requeue_ended.hpp — requeues a job that has already ended.
#pragma once
#include <set>

#include "state/cluster_state.hpp"

namespace flurm::state {

/// `keeps_end`: its end is not reported to accounting again.
void requeue_ended(ClusterState& state, JobId id, bool keeps_end);

/// Dependencies that have failed on the results of these jobs or arrays wait again, as far as those were requeued.
/// It takes one look at each job that has dependencies.
void revive_dependencies(ClusterState& state, const std::set<JobId>& requeued);

}  // namespace flurm::state
