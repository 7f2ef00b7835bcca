// state/jobs/job_indexes.hpp — the indexes that list jobs by their state.
#pragma once
#include <memory>

#include "state/cluster_state.hpp"
#include "state/jobs/replacement.hpp"

namespace flurm::state {

/// Commands and the loading of a snapshot must both use this, or controllers diverge.
inline void index_job(ClusterState& state, const std::shared_ptr<const model::Job>& job) {
  const auto list_if = [&](PersistentMap<model::Job>& index, bool belongs) {
    if (belongs)
      index.set(job->id.v, job);
    else if (!index.empty())
      index.erase(job->id.v);
  };
  const bool is_pending = job->state.pending();
  list_if(state.pending, is_pending);
  list_if(state.dependent, is_pending && !job->dependencies.empty());
  list_if(state.planned, is_pending && !job->sched_nodes.empty());
  list_if(state.timed, is_timed(*job));
  list_if(state.active, !is_pending && !job->state.finished());
  list_if(state.stall_watched, job->state.running() && job->request->stall_timeout_s != 0);
  list_if(state.keeping, model::withholds_nodes(*job));
  list_if(state.buffered, !job->staged_out());
  list_if(state.federation_timers, job->fed && job->fed->due);
  index_replacement(state, *job);
}

}  // namespace flurm::state
