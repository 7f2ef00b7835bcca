// recovery/cause.hpp — the words in which a job's output, accounting and mail name the cause of an end or a retry.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "model/attempt.hpp"
#include "model/job.hpp"

namespace flurm::recovery {

/// "Ran out of memory." `exit_code` is a wait status.
std::string ending_sentence(model::Outcome outcome, std::uint32_t exit_code, std::string_view failed_node);

/// The cause to name for the job's run, which has ended; none after a success, a cancellation or a plain requeue. It is
/// also none for a job without retries, continuations or a stall timeout, whose records stay like Slurm's.
model::Outcome named_cause(const model::Job& job);
/// The same for any of its runs, which has had that outcome.
model::Outcome named_cause(const model::Job& job, model::Outcome outcome);

/// The attempt's decision if that was to run again, such as "Retry 1 of 3, avoiding n3."; otherwise empty.
std::string_view granted_run(const model::Attempt* attempt);

/// The reason for the termination of the job's processes, unless Slurm's own message says all.
std::string termination_reason(const model::Job& job);

/// The first line of the run that follows `previous`; empty if there is no cause to name.
std::string restart_line(const model::Job& job, const model::Attempt& previous);

}  // namespace flurm::recovery
