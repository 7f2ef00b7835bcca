// state/jobs/checkpoints.hpp — for a job with --continue: when its signal is due, and whether an exit is its finish.
#pragma once
#include "state/cluster_state.hpp"

namespace flurm::state {

/// When the running job gets its --signal. With --continue, one that would be due at the start comes after half of the
/// run, or each run would end before it had done anything.
inline TimeS warning_time(const model::Job& job) {
  const TimeS usual = job.end_time - job.request->warn_time;
  const TimeS start = job.start_time + job.suspended_s;
  return job.request->continue_count != 0 && usual <= start ? start + (job.end_time - start) / 2 : usual;
}

/// Somebody has sent the job or one of its steps a signal. The job cannot tell its --signal from that of its limit.
void note_checkpoint_signal(ClusterState& state, JobId id, std::uint16_t signal);

/// For Requeue=0, with the job's new request. It says that the job has finished only if its owner names this job alone
/// after the signal. Otherwise it uses up the continuations, so that an unfinished job does not end as a success.
void end_continuations(model::Job& job, model::JobRequest& request, bool is_own_and_alone);

}  // namespace flurm::state
