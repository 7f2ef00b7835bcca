// state/jobs/run_attempt.hpp — finds the record of one run of a job.
#pragma once
#include <cstdint>

#include "state/cluster_state.hpp"

namespace flurm::state {

/// Null if that run is not on record, or not yet.
inline const model::Attempt* attempt_of_run(const ClusterState& state, const model::Job& job, std::uint32_t run) {
  for (const model::Attempt* each : state.attempts.of_job(job.id))
    if (each->restart_count == run && each->user_id == job.request->user_id) return each;
  return nullptr;
}

}  // namespace flurm::state
