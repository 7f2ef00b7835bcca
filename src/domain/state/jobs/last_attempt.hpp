// state/jobs/last_attempt.hpp — whether the success of a purged job's last attempt is the result of the job.
#pragma once
#include <utility>

#include "state/cluster_state.hpp"
#include "state/rules.hpp"

namespace flurm::state {

inline bool is_superseded(const model::Attempt& attempt) { return attempt.sequel == model::Sequel::superseded; }

/// For the purge of a job that has not succeeded. One that ends while it is pending leaves no attempt of its own.
inline void supersede_success(ClusterState& state, const model::Job& job) {
  const auto attempts = state.attempts.of_job(job.id);
  if (attempts.empty() || attempts.back()->outcome != model::Outcome::success) return;
  if (job.state.base == model::JobBase::complete || attempts.back()->user_id != job.request->user_id) return;
  model::Attempt last = *attempts.back();
  last.sequel = model::Sequel::superseded;
  last.decision = "The job was then requeued, and ended before it could run again.";
  state.attempts.add(std::move(last), state.follows(Rule::shares_attempts));
}

}  // namespace flurm::state
