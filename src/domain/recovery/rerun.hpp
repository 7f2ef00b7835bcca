// recovery/rerun.hpp — why a job has ended, which jobs `flurm rerun` selects, and what they then request.
#pragma once
#include <cstdint>
#include <set>
#include <string_view>

#include "model/job.hpp"
#include "recovery/retry.hpp"

namespace flurm::recovery {

/// Job::exit_code of a failed task of which nothing else is known.
inline constexpr std::uint32_t kUnknownStatus = kNoVal32;

/// Of a job that has ended: success, node, stall, memory, time, error, preempted or cancelled; none if it is unknown.
model::Outcome end_cause(const model::Job& job);
/// The word of --cause.
std::string_view cause_name(model::Outcome cause);
/// As a shell reports a wait status: a signal counts as 128 plus its number.
std::uint32_t shell_exit_code(std::uint32_t wait_status);

/// Either a factor, or an amount below which the request is raised. Both are 0 if nothing is asked for.
struct Raise {
  std::uint16_t percent = 0;
  std::uint64_t at_least = 0;  ///< MiB per node, or minutes
  bool is_set() const { return percent != 0 || at_least != 0; }
};

struct RerunOptions {
  std::set<model::Outcome> causes;
  model::TaskSet exit_codes;  ///< selects the cause error, but only with these codes
  Raise memory, time;
};

/// Without causes and exit codes, all failures are selected, but no job that was or may have been cancelled.
bool selects(const RerunOptions& options, const model::Job& ended);

/// It never lowers a request, which retries may have raised. Errors: einval, if there is no amount to multiply.
Result<Growth> growth_for(const RerunOptions& options, const model::Job& ended);

}  // namespace flurm::recovery
