// recovery/retry.cpp — see retry.hpp.
#include "recovery/retry.hpp"

#include <algorithm>

#include "base/numbers.hpp"
#include "model/job_defaults.hpp"
#include "recovery/rerun.hpp"

namespace flurm::recovery {
namespace {

using model::Outcome;

std::uint8_t cause_bit(Outcome outcome) {
  namespace bit = model::retry_on;
  switch (outcome) {
    case Outcome::node:
    case Outcome::launch:
      return bit::node;
    case Outcome::stall:
      return bit::stall;
    case Outcome::memory:
      return bit::oom;
    case Outcome::time:
      return bit::timeout;
    case Outcome::error:
      return bit::error;
    default:
      return 0;
  }
}

/// Rounded up, and below the numbers that mean "not set" and "unlimited".
std::uint32_t multiplied(std::uint64_t amount, std::uint16_t percent) {
  constexpr std::uint64_t kMost = kNoVal32 - 1;
  return static_cast<std::uint32_t>(std::min((std::min(amount, kMost) * percent + 99) / 100, kMost));
}

}  // namespace

Outcome final_outcome(const model::Job& job) {
  return job.outcome == Outcome::error && job.derived_exit_code == kSigOom ? Outcome::memory : job.outcome;
}

bool retries_on(const model::JobRequest& request, Outcome outcome) {
  return request.retry_count != 0 && (request.retry_on & cause_bit(outcome)) != 0;
}

bool retries_exit_code(const model::Job& job) {
  if (job.request->retry_exit_codes.empty()) return true;
  const auto codes = model::TaskSet::parse(job.request->retry_exit_codes.str(), 0xff);
  return codes && codes->contains(shell_exit_code(job.exit_code));
}

bool continues_on(const model::JobRequest& request, Outcome outcome) {
  return request.continue_count != 0 &&
         (outcome == Outcome::time || outcome == Outcome::preempted || outcome == Outcome::node);
}

Allowance next_allowance(const model::Job& job, Outcome outcome) {
  const model::JobRequest& request = *job.request;
  const bool was_told_to_end = job.cancelled_by != kNoVal32;  // scancel --signal=TERM
  if (request.recovery_only_reports || (outcome == Outcome::error && (was_told_to_end || !retries_exit_code(job))))
    return Allowance::none;
  if (outcome == Outcome::time && request.continue_count != 0 && was_told_to_end) return Allowance::none;
  const bool has_retry =
      retries_on(request, outcome) && (job.recovery ? job.recovery->retries : 0) < request.retry_count;
  const bool has_continuation =
      continues_on(request, outcome) && (job.recovery ? job.recovery->continuations : 0) < request.continue_count;
  if (has_continuation && (outcome != Outcome::node || !has_retry)) return Allowance::continuation;
  return has_retry ? Allowance::retry : Allowance::none;
}

bool is_checkpointing(const model::Job& job, TimeS at) {
  return job.request->continue_count != 0 && job.time_limit_signaled && job.time_limit_signaled <= at;
}

std::string suspect_node(const model::Job& job, Outcome outcome) {
  if (outcome == Outcome::node || outcome == Outcome::launch)
    return job.failed_node.empty() ? job.batch_host : job.failed_node.str();
  const bool has_one_node = job.allocation && job.allocation->shares.size() == 1;
  return has_one_node && (outcome == Outcome::error || outcome == Outcome::stall) ? job.allocation->nodes : "";
}

HostSet avoided_nodes(const model::Job& job, bool are_excluded) {
  if (!job.recovery || job.recovery->avoided_nodes.empty()) return {};
  const HostSet nodes = HostSet::of(job.recovery->avoided_nodes);
  return are_excluded ? nodes & HostSet::of(job.request->exc_nodes.str()) : nodes;
}

Result<Growth> more_memory(const model::JobRequest& request, std::uint16_t percent) {
  const std::string_view per_gpu = request.mem_per_tres.str();
  std::uint64_t mib = request.pn_min_memory == kNoVal64 ? 0 : request.pn_min_memory & ~kMemoryPerCpu;
  if (const std::size_t last = per_gpu.find_last_of(":="); last != per_gpu.npos)
    mib = leading_number(per_gpu.substr(last + 1), mib);
  if (mib == 0) return fail(Errc::einval, "the job already had all the memory of its nodes");
  const std::uint64_t more = multiplied(mib, percent), unit = request.pn_min_memory & kMemoryPerCpu;
  if (!per_gpu.empty())
    return Growth{.mem_per_tres = model::per_gpu_text(more), .options = fmt::format("--mem-per-gpu={}M", more)};
  return Growth{.pn_min_memory = more | unit, .options = fmt::format("--mem{}={}M", unit ? "-per-cpu" : "", more)};
}

Result<Growth> more_time(const model::Job& job, std::uint16_t percent) {
  if (job.time_limit >= kNoVal32) return fail(Errc::einval, "the job has no time limit to raise");
  // --time-min or a deadline may have shortened this run.
  const std::uint32_t requested = job.request->time_limit < kNoVal32 ? job.request->time_limit : 0;
  const std::uint32_t minutes = multiplied(std::max(job.time_limit, requested), percent);
  return Growth{.time_limit = minutes, .options = fmt::format("--time={}", minutes)};
}

Result<Growth> growth_of(const model::Job& job, Outcome outcome) {
  const model::JobRequest& request = *job.request;
  if (next_allowance(job, outcome) == Allowance::continuation) return Growth();
  if (outcome == Outcome::memory && request.retry_memory_percent > 100)
    return more_memory(request, request.retry_memory_percent);
  if (outcome == Outcome::time && request.retry_time_percent > 100) return more_time(job, request.retry_time_percent);
  return Growth();
}

std::uint32_t pause_before_retry(const model::Job& job, model::Outcome outcome) {
  constexpr std::int64_t kAtOnceS = 60;
  constexpr unsigned kPromptRetries = 2, kPauseMaxS = 300, kDoublingsMax = 9;
  const unsigned used = job.recovery ? job.recovery->retries : 0;
  if (outcome == model::Outcome::preempted || next_allowance(job, outcome) == Allowance::continuation) return 0;
  const std::uint32_t delay_s = job.request->retry_delay_s;
  if (used < kPromptRetries || job.end_time - job.start_time >= kAtOnceS) return delay_s;
  return std::max(delay_s, std::min(2U << std::min(used - kPromptRetries, kDoublingsMax), kPauseMaxS));
}

}  // namespace flurm::recovery
