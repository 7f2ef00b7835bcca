// state/jobs/accrual.cpp — see accrual.hpp. Source: slurm 22.05 src/slurmctld/acct_policy.c
// acct_policy_handle_accrue_time().
#include "state/jobs/accrual.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "acct/accrual.hpp"
#include "acct/claim.hpp"
#include "model/priority.hpp"
#include "state/edit.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

using model::Job;

bool limits_hold(const ClusterState& state) {
  return (state.settings.enforce & model::enforce_flag::limits) &&
         !(state.settings.priority.flags & model::priority_flag::accrue_always);
}

std::uint32_t room_to_accrue(const ClusterState& state, const acct::Accruing& accruing, const acct::Claimant& job) {
  return acct::accrual_room(*state.books, accruing, job, state.follows(Rule::combines_accrue_limits));
}

bool could_start(const ClusterState& state, const Job& job) {
  return job.state.pending() && job.priority != 0 && job.dependencies.empty() && job.eligible_time &&
         job.request->begin_time <= state.now;
}

/// Jobs of one kind count against the same limits. A deep queue has few kinds, and the books are asked once for each.
using Kind = std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>;
Kind kind_of(const Job& job) { return {job.assoc, job.qos, job.request->user_id}; }

std::vector<std::pair<JobId, Kind>> held_back(const ClusterState& state) {
  std::vector<std::pair<JobId, Kind>> out;
  if (!limits_hold(state)) return out;
  state.timed.for_each([&](std::uint64_t, const auto& job) {
    if (!job->accrue_time && could_start(state, *job)) out.emplace_back(job->id, kind_of(*job));
    return true;
  });
  return out;
}

acct::Accruing accruing_now(const ClusterState& state) {
  std::map<Kind, std::pair<const Job*, std::uint32_t>> kinds;
  state.pending.for_each([&](std::uint64_t, const auto& job) {
    if (!job->accrue_time || job->accrue_time > state.now || !could_start(state, *job)) return true;
    auto& [one, count] = kinds[kind_of(*job)];
    one = job.get();
    count += job->pending_count();
    return true;
  });
  acct::Accruing accruing;
  for (const auto& [kind, jobs] : kinds)
    acct::add_accruing(*state.books, accruing, acct::claimant(*jobs.first, 0), jobs.second);
  return accruing;
}

}  // namespace

TimeS accrues_from(const ClusterState& state, const Job& job) {
  const bool limited =
      limits_hold(state) && room_to_accrue(state, {}, acct::claimant(job, 0)) != kInfinite32;
  return limited ? TimeS{} : job.eligible_time;
}

bool loses_age(const ClusterState& state, const Job& before, const Job& job) {
  if (!state.follows(Rule::restarts_age) || !job.state.pending() || job.accrue_time != before.accrue_time) return false;
  if (!model::is_released(before) || !model::is_released(job) || before.request->begin_time != job.request->begin_time)
    return true;
  return kind_of(before) != kind_of(job) && !accrues_from(state, job);
}

bool accrual_due(const ClusterState& state) {
  const auto others = held_back(state);
  if (others.empty()) return false;
  const acct::Accruing accruing = accruing_now(state);
  std::set<Kind> seen;
  return std::ranges::any_of(others, [&](const auto& other) {
    return seen.insert(other.second).second &&
           room_to_accrue(state, accruing, acct::claimant(*state.job(other.first), 0)) != 0;
  });
}

void let_accrue(ClusterState& state) {
  const auto others = held_back(state);
  if (others.empty()) return;
  acct::Accruing accruing = accruing_now(state);
  std::set<Kind> full;
  for (const auto& [id, kind] : others) {
    if (full.contains(kind)) continue;
    const acct::Claimant claim = acct::claimant(*state.job(id), 0);
    const std::uint32_t count = state.job(id)->pending_count();
    const std::uint32_t room = room_to_accrue(state, accruing, claim);
    if (room == 0) full.insert(kind);
    const std::uint32_t some = std::min(room, count);
    acct::add_accruing(*state.books, accruing, claim, some);
    const auto begin = [&](JobId each) { edit_job(state, each, [&](Job& job) { job.accrue_time = state.now; }); };
    if (some == count) {
      begin(id);
      continue;
    }
    for (std::uint32_t i = 0; i < some; ++i)
      if (const JobId task = split_task(state, id, state.job(id)->array->pending.first()); task.v) begin(task);
  }
}

}  // namespace flurm::state
