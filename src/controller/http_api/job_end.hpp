// http_api/job_end.hpp — why a job has ended, or when it will, with all that the state knows of it. Any thread.
#pragma once
#include "http_api/causes.hpp"

namespace flurm::api {

/// failure_of(), and what the job's attempts and the health of its nodes add. The job may be one of accounting.
std::optional<Failure> cause_of_end(const State& state, const Viewer& viewer, const model::Job& job,
                                    std::string_view canceller = {});

/// It is in its grace time, which ends at Job::end_time.
inline bool is_being_preempted(const model::Job& job) { return has_live_usage(job) && job.preempt_time; }
/// "job 12", or "another job" if the viewer may not see it or it is not known.
std::string preemptor_text(const State& state, const Viewer& viewer, const model::Job& job);

/// As in sacct. None if the controller has ended the job: its status then only says how it was killed, and sacct and
/// scontrol show different ones.
inline std::optional<std::string> own_exit_code(const model::Job& job) {
  using enum model::JobBase;
  const bool has_exited = job.state.base == complete || job.state.base == oom ||
                          (job.state.base == failed && job.reason != model::JobReason::inactive_limit);
  return has_exited && job.allocation ? exit_code_of(job) : std::nullopt;
}

}  // namespace flurm::api
