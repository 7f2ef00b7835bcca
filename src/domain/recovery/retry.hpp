// recovery/retry.hpp — why a run ended, whether its job is retried, and what the retry requests.
#pragma once
#include <optional>
#include <string>

#include "base/hostlist.hpp"
#include "model/job.hpp"

namespace flurm::recovery {

/// A job that failed after one of its steps ran out of memory has failed for that reason.
model::Outcome final_outcome(const model::Job& job);

inline bool may_run_again(const model::JobRequest& request) {
  return request.retry_count != 0 || request.continue_count != 0;
}

/// The next run appends to the output, which may say why the last one failed, unless --open-mode says otherwise.
inline void keep_earlier_output(model::JobRequest& request) {
  constexpr std::uint8_t kAppend = 1;
  if (request.open_mode == 0) request.open_mode = kAppend;
}

/// Whether --retry-on covers the outcome.
bool retries_on(const model::JobRequest& request, model::Outcome outcome);
/// Whether --retry-exit covers the wait status of the job's run. A signal counts as 128 plus its number, as in a shell.
bool retries_exit_code(const model::Job& job);
/// Whether --continue covers the outcome.
bool continues_on(const model::JobRequest& request, model::Outcome outcome);

/// What the job's next run would use up.
enum class Allowance : std::uint8_t { none, retry, continuation };
/// A failed node uses a retry first, and a time limit a continuation.
Allowance next_allowance(const model::Job& job, model::Outcome outcome);
inline bool wants_retry(const model::Job& job, model::Outcome outcome) {
  return next_allowance(job, outcome) != Allowance::none;
}

/// The job has --continue, and the signal of its time limit was sent by then. Its exit does not mean that it is done.
bool is_checkpointing(const model::Job& job, TimeS at);

/// The node that the job's run has failed on; empty if that is unknown, or if the node is not in question.
std::string suspect_node(const model::Job& job, model::Outcome outcome);

/// The nodes that have failed the job's earlier runs. `are_excluded`: retries have added them to ExcNodeList, as in
/// 0.4.0, and only those that are still there count.
HostSet avoided_nodes(const model::Job& job, bool are_excluded);

/// Seconds before the next retry of a job whose run has just ended: --retry-delay, or more. Runs that keep failing at
/// once are spaced out.
std::uint32_t pause_before_retry(const model::Job& job, model::Outcome outcome);

/// What a retry requests more of, in the forms of JobRequest.
struct Growth {
  std::optional<std::uint64_t> pn_min_memory;
  std::optional<std::string> mem_per_tres;
  std::optional<std::uint32_t> time_limit;
  std::string options;  ///< the same as options of sbatch; empty: nothing grows
};
/// The request with its memory or time limit multiplied. Errors: einval, if there is no amount to multiply.
Result<Growth> more_memory(const model::JobRequest& request, std::uint16_t percent);
Result<Growth> more_time(const model::Job& job, std::uint16_t percent);
/// Errors: einval, if the job asks for growth but there is no amount to multiply.
Result<Growth> growth_of(const model::Job& job, model::Outcome outcome);

}  // namespace flurm::recovery
