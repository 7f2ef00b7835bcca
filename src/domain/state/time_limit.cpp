// state/time_limit.cpp — see time_limit.hpp.
#include "state/time_limit.hpp"

#include <optional>

#include "acct/claim.hpp"
#include "base/words.hpp"
#include "model/job_size.hpp"
#include "state/accounting.hpp"
#include "state/format.hpp"

namespace flurm::state {
namespace {

const model::Partition* leading_partition(const ClusterState& state, const model::Job& job) {
  return state.partition(std::string_view(job.partition).substr(0, job.partition.find(',')));
}

bool has_no_own_time_limit(const ClusterState& state, const model::Job& job) {
  if (state.format < kHasCurrentLimits || job.request->time_limit != kNoVal32) return false;
  if (job.limits_overridden & model::limit_override::time) return false;
  const model::Partition* partition = leading_partition(state, job);
  return job.time_limit == kNoVal32 || (partition != nullptr && job.time_limit != partition->default_time);
}

/// Empty if the job would be rejected, other than for the number of submitted jobs.
std::optional<std::uint32_t> limit_at_submission(const ClusterState& state, const acct::Books& books,
                                                 const model::Job& job) {
  if (!(state.settings.enforce & model::enforce_flag::limits)) return kNoVal32;
  for (const std::string_view name : split_names(job.partition)) {
    const model::Partition* partition = state.partition(name);
    acct::Claimant claim = acct::claimant(job, acct::partition_qos(books, partition));
    claim.tasks = 0;
    claim.time_limit = kNoVal32;
    claim.tres = requested_tres(state, *job.request, job.buffer.get(), partition);
    if (acct::check_submission(books, {}, claim) != 0) return std::nullopt;
    if (claim.time_limit != kNoVal32) return claim.time_limit;
  }
  return kNoVal32;
}

}  // namespace

bool has_implied_time_limit(const ClusterState& state, const acct::Books& books, const model::Job& job) {
  return has_no_own_time_limit(state, job) &&
         (job.time_limit == kNoVal32 || job.time_limit == limit_at_submission(state, books, job));
}

std::uint32_t implied_time_limit(const ClusterState& state, const acct::Books& books, const model::Job& job) {
  return limit_at_submission(state, books, job).value_or(job.time_limit);
}

void renew_time_limit(const ClusterState& state, model::Job& job) {
  if (!has_no_own_time_limit(state, job)) return;
  const std::uint32_t implied = implied_time_limit(state, *books_with_absolute_limits(state), job);
  const model::Partition* ran_in = leading_partition(state, job);
  const bool is_max_time = ran_in != nullptr && job.time_limit == ran_in->max_time;
  if ((is_max_time && model::has_current_client(*job.request)) || (implied != kNoVal32 && implied < job.time_limit))
    job.time_limit = implied;
}

}  // namespace flurm::state
