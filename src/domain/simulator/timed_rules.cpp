// simulator/timed_rules.cpp — see timed_rules.hpp.
#include "simulator/timed_rules.hpp"

#include <algorithm>

namespace flurm::simulator {
namespace {

/// Associations and QOS have the same names for these.
bool has_timed_group_limit(const auto& limits) {
  return limits.grp_wall != kInfinite32 || limits.grp_jobs_accrue != kInfinite32 || !limits.grp_tres_mins.empty() ||
         !limits.grp_tres_run_mins.empty();
}

bool has_timed_limit(const acct::Qos& qos) {
  return has_timed_group_limit(qos) || !qos.max_tres_run_mins_pa.empty() || !qos.max_tres_run_mins_pu.empty() ||
         qos.max_jobs_accrue_pa != kInfinite32 || qos.max_jobs_accrue_pu != kInfinite32 ||
         qos.usage_thres != acct::Qos::kNoFactor || !qos.max_tres_mins_pj.empty();
}

bool has_timed_limit(const acct::Assoc& assoc) {
  return has_timed_group_limit(assoc.limits) || assoc.limits.max_jobs_accrue != kInfinite32 ||
         !assoc.limits.max_tres_mins_pj.empty();
}

}  // namespace

bool has_timed_rules(const state::ClusterState& state) {
  const acct::Books& books = *state.books;
  const model::PreemptRule& rule = state.settings.preempt;
  const auto exempts = [](std::uint32_t seconds) { return seconds != 0 && seconds != kInfinite32; };
  const auto qos_exempts = [&](const auto& row) { return exempts(row.second->preempt_exempt_time); };
  if (rule.enabled() && (rule.gang() || exempts(rule.exempt_s) || std::ranges::any_of(books.qos.rows(), qos_exempts)))
    return true;
  const auto is_timed = [](const auto& row) { return has_timed_limit(*row.second); };
  return state.settings.enforce & model::enforce_flag::limits &&
         (std::ranges::any_of(books.qos.rows(), is_timed) || std::ranges::any_of(books.assocs().rows(), is_timed));
}

}  // namespace flurm::simulator
