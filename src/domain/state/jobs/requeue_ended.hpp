// state/jobs/requeue_ended.hpp — requeues a job that has already ended.
#pragma once
#include <cstdint>
#include <set>
#include <vector>

#include "state/cluster_state.hpp"
#include "state/edit.hpp"

namespace flurm::state {

/// `keeps_end`: its end is not reported to accounting again.
void requeue_ended(ClusterState& state, JobId id, bool keeps_end, Restart restart = Restart::after_delay);
/// The same for a finished job that is not in the state.
void restart_ended(const ClusterState& state, model::Job& job, Restart restart);

/// By --kill-on-invalid-dep or kill_invalid_depend, and not by a person.
inline bool was_cancelled_for_dependency(const model::Job& job) {
  return job.state.finished() && job.state.base == model::JobBase::cancelled &&
         job.reason == model::JobReason::dependency_never_satisfied && job.cancelled_by == kNoVal32;
}

enum class Revive : std::uint8_t {
  failed,
  also_fulfilled,  ///< of jobs that still have other dependencies
};

/// Dependencies that have failed on the results of these jobs or arrays wait again, as far as those were requeued.
/// It takes one look at each job that has dependencies, and returns those that it has changed.
std::vector<JobId> revive_dependencies(ClusterState& state, const std::set<JobId>& requeued,
                                       Revive which = Revive::failed);

}  // namespace flurm::state
