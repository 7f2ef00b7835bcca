// state/commands/promote.cpp — the command PromoteJobs: running jobs move to an earlier QOS of their lists.
//
// As for a start, the scheduler alone checks the limits of the QOS, because that takes a count of all running jobs.
#include <algorithm>

#include "acct/promotion.hpp"
#include "acct/qos_list.hpp"
#include "codec/archive.hpp"
#include "state/accounting/budgets.hpp"
#include "state/accounting/usage.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"

namespace flurm::state {
namespace {

void promote_if_allowed(ClusterState& state, const PromoteJobs::Promotion& promotion) {
  const model::Job* job = state.job(promotion.job);
  const model::Partition* partition = job ? state.partition(job->partition) : nullptr;
  if (!partition || job->restart_count != promotion.restart_count) return;
  const auto targets =
      acct::promotion_targets(*state.books, state.settings, *job, *partition, state.reservation(job->reservation));
  const auto target = std::ranges::find(targets, promotion.qos, &acct::Qos::id);
  if (target == targets.end()) return;
  model::Job promoted = acct::in_qos(*job, **target);
  promoted.time_limit = job->time_limit;
  if (!budgets_cover_change(state, promoted)) return;
  // What it has used so far stays in an accounting record with the old QOS, unless that record would be empty.
  if (state.now > std::max(job->start_time, job->recorded_since())) {
    count_rest(state, *job, state.now);
    promoted.resize_time = state.now;
    promoted.is_only_promoted = !job->was_resized();
  }
  put_job(state, std::move(promoted));
  state.turns_stale = true;
}

}  // namespace

void fields(codec::Archive& ar, PromoteJobs::Promotion& promotion) {
  ar("job", promotion.job);
  ar("restart_count", promotion.restart_count);
  ar("qos", promotion.qos);
}

void fields(codec::Archive& ar, PromoteJobs& command) { ar("promotions", command.promotions); }

Reply apply_to(ClusterState& state, const PromoteJobs& command) {
  for (const PromoteJobs::Promotion& each : command.promotions) promote_if_allowed(state, each);
  return {};
}

}  // namespace flurm::state
