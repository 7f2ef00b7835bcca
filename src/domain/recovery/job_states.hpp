// recovery/job_states.hpp — the outcomes that a job's final state alone tells.
#pragma once
#include "model/attempt.hpp"

namespace flurm::recovery {

/// None for the states that have several causes, such as FAILED and CANCELLED.
constexpr model::Outcome outcome_of_state(model::JobBase base) {
  using model::JobBase;
  using model::Outcome;
  switch (base) {
    case JobBase::complete:
      return Outcome::success;
    case JobBase::oom:
      return Outcome::memory;
    case JobBase::timeout:
    case JobBase::deadline:
      return Outcome::time;
    case JobBase::node_fail:
    case JobBase::boot_fail:
      return Outcome::node;
    case JobBase::preempted:
      return Outcome::preempted;
    default:
      return Outcome::none;
  }
}

}  // namespace flurm::recovery
