// recovery/cause.cpp — see cause.hpp.
#include "recovery/cause.hpp"

#include "fmt/format.h"
#include "recovery/retry.hpp"

namespace flurm::recovery {
namespace {

using model::Outcome;

bool is_named(const model::Job& job, Outcome outcome) {
  if (outcome == Outcome::none || outcome == Outcome::success || outcome == Outcome::cancelled ||
      outcome == Outcome::requeued)
    return false;
  if (outcome == Outcome::idle_gpus) return true;
  const model::JobRequest& request = *job.request;
  return !request.recovery_only_reports && (may_run_again(request) || request.stall_timeout_s != 0);
}

}  // namespace

std::string ending_sentence(Outcome outcome, std::uint32_t exit_code, std::string_view failed_node) {
  const std::uint32_t signal = exit_code & 0x7f;
  switch (outcome) {
    case Outcome::success:
      return "Succeeded.";
    case Outcome::error:
      if (signal == model::kCannotOpenStreams) return "Could not open its output or input file.";
      return signal != 0 ? fmt::format("Ended with signal {}.", signal)
                         : fmt::format("Exited with code {}.", exit_code >> 8 & 0xff);
    case Outcome::memory:
      return "Ran out of memory.";
    case Outcome::time:
      return "Ran out of time.";
    case Outcome::stall:
      return "Stalled.";
    case Outcome::preempted:
      return "Was preempted.";
    case Outcome::launch:
      return fmt::format("Could not be launched on {}.", failed_node);
    case Outcome::node:
      return fmt::format("Node {} failed.", failed_node);
    case Outcome::cancelled:
      return "Was cancelled.";
    case Outcome::idle_gpus:
      return "Was ended for its idle GPUs.";
    default:
      return "Was requeued.";
  }
}

Outcome named_cause(const model::Job& job, Outcome outcome) { return is_named(job, outcome) ? outcome : Outcome::none; }

Outcome named_cause(const model::Job& job) { return named_cause(job, final_outcome(job)); }

std::string_view granted_run(const model::Attempt* attempt) {
  using enum model::Sequel;
  if (!attempt || (attempt->sequel != retried && attempt->sequel != continued)) return {};
  return attempt->decision;
}

std::string termination_reason(const model::Job& job) {
  if (job.outcome == Outcome::stall && job.recovery) return "The job has stalled: " + job.recovery->evidence;
  const Outcome cause = named_cause(job);
  // A job that may run again is terminated "due to job requeue".
  if (cause == Outcome::none || (!job.state.has(model::job_flag::requeue) && cause != Outcome::idle_gpus)) return "";
  return ending_sentence(cause, job.exit_code, suspect_node(job, cause));
}

std::string restart_line(const model::Job& job, const model::Attempt& previous) {
  if (!is_named(job, previous.outcome)) return "";
  const std::string_view decision = granted_run(&previous);
  return fmt::format("*** JOB {} RESTARTED AFTER {}: {}{}{} ***", job.id.v, model::outcome_name(previous.outcome),
                     ending_sentence(previous.outcome, previous.exit_code, previous.failed_node),
                     decision.empty() ? "" : " ", decision);
}

}  // namespace flurm::recovery
