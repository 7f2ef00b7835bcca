// state/jobs/checkpoints.cpp — see checkpoints.hpp.
#include "state/jobs/checkpoints.hpp"

#include <algorithm>

#include "state/edit.hpp"
#include "state/jobs/retries.hpp"

namespace flurm::state {

void note_checkpoint_signal(ClusterState& state, JobId id, std::uint16_t signal) {
  const model::Job& job = *state.job(id);
  if (job.request->continue_count != 0 && signal != 0 && signal == job.request->warn_signal && !job.time_limit_signaled)
    edit_job(state, id, [&](model::Job& changed) { changed.time_limit_signaled = state.now; });
}

void end_continuations(model::Job& job, model::JobRequest& request, bool is_own_and_alone) {
  if (request.continue_count == 0) return;
  if (is_own_and_alone && job.time_limit_signaled)
    request.continue_count = 0;
  else
    recovery_of(job).continuations = std::max(recovery_of(job).continuations, request.continue_count);
}

}  // namespace flurm::state
