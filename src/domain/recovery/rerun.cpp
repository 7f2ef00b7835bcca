// recovery/rerun.cpp — see rerun.hpp.
#include "recovery/rerun.hpp"

#include <algorithm>
#include <utility>

#include "fmt/format.h"
#include "recovery/job_states.hpp"

namespace flurm::recovery {
namespace {

model::Outcome cause_of_failed(const model::Job& job) {
  using enum model::Outcome;
  if (job.exit_code == kUnknownStatus && !job.allocation) return none;
  if (job.outcome == cancelled) return cancelled;  // by a scancel that asked for the state FAILED
  if (job.outcome == stall || job.reason == model::JobReason::inactive_limit) return stall;
  return job.derived_exit_code == kSigOom ? memory : error;
}

std::uint64_t memory_per_node(const model::Job& job) {
  const model::JobRequest& request = *job.request;
  const std::uint64_t mib = request.pn_min_memory & ~kMemoryPerCpu;
  if ((request.pn_min_memory & kMemoryPerCpu) == 0) return mib;
  if (job.allocation) return job.allocation->most_memory_mib();
  return mib * std::max(request.min_cpus / std::max(request.min_nodes, 1U), 1U);
}

Result<Growth> raised_memory(const model::Job& job, const Raise& raise) {
  const model::JobRequest& request = *job.request;
  if (raise.percent != 0) return more_memory(request, raise.percent);
  if (raise.at_least == 0) return Growth();
  if (!request.mem_per_tres.empty())
    return fail(Errc::einval, "the job requests memory per GPU, so --mem must be a factor such as 2x");
  const bool has_all = request.pn_min_memory == kNoVal64 || (request.pn_min_memory & ~kMemoryPerCpu) == 0;
  if (has_all || raise.at_least <= memory_per_node(job)) return Growth();
  return Growth{.pn_min_memory = raise.at_least, .options = fmt::format("--mem={}M", raise.at_least)};
}

Result<Growth> raised_time(const model::Job& job, const Raise& raise) {
  if (raise.percent != 0) return more_time(job, raise.percent);
  if (job.time_limit >= kNoVal32 || raise.at_least <= job.time_limit) return Growth();
  const auto minutes = static_cast<std::uint32_t>(raise.at_least);
  return Growth{.time_limit = minutes,
                .options = minutes == kInfinite32 ? "--time=UNLIMITED" : fmt::format("--time={}", minutes)};
}

}  // namespace

model::Outcome end_cause(const model::Job& job) {
  using model::JobBase;
  using model::Outcome;
  if (job.outcome == Outcome::launch) return Outcome::node;
  if (job.state.base == JobBase::failed) return cause_of_failed(job);
  const Outcome outcome = outcome_of_state(job.state.base);
  return outcome == Outcome::none ? Outcome::cancelled : outcome;
}

std::string_view cause_name(model::Outcome cause) {
  return cause == model::Outcome::none ? "unknown" : model::outcome_name(cause);
}

std::uint32_t shell_exit_code(std::uint32_t wait_status) {
  constexpr std::uint32_t kAfterSignal = 128;
  const std::uint32_t signal = wait_status & 0x7f;
  return signal != 0 ? kAfterSignal + signal : wait_status >> 8 & 0xff;
}

bool selects(const RerunOptions& options, const model::Job& ended) {
  using enum model::Outcome;
  const model::Outcome cause = end_cause(ended);
  if (cause == error && !options.exit_codes.empty())
    return options.exit_codes.contains(shell_exit_code(ended.exit_code));
  if (!options.causes.empty() || !options.exit_codes.empty()) return options.causes.contains(cause);
  return cause != success && cause != cancelled && cause != none;
}

Result<Growth> growth_for(const RerunOptions& options, const model::Job& ended) {
  FLURM_TRY(Growth growth, raised_memory(ended, options.memory));
  FLURM_TRY(const Growth longer, raised_time(ended, options.time));
  growth.time_limit = longer.time_limit;
  growth.options += (growth.options.empty() || longer.options.empty() ? "" : " ") + longer.options;
  return growth;
}

}  // namespace flurm::recovery
