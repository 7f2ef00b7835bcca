// http_api/trial_start.cpp — see trial_start.hpp.
#include "http_api/trial_start.hpp"

#include <algorithm>
#include <ctime>

#include "acct/preemption.hpp"
#include "acct/qos_list.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::api {
namespace {

/// By a job of the highest priority in any QOS, or in any partition that shares a node with the job's.
bool is_preemptable(const State& state, const model::Job& job) {
  const model::PreemptRule& rule = state.settings.preempt;
  const acct::Books& books = *state.books;
  const model::Partition* own = state.partition(job.partition.substr(0, job.partition.find(',')));
  if (!rule.enabled() || !own || acct::preempt_mode_of(rule, books, job, *own) == model::preempt_mode::off)
    return false;
  const auto preempts = [&](const model::Job& other, const model::Partition& partition) {
    return acct::may_preempt(rule, books, {&other, &partition, 1}, {&job, own, 0});
  };
  if (rule.by == model::PreemptRule::By::qos)
    return std::ranges::any_of(books.qos.rows(),
                               [&](const auto& row) { return preempts(acct::in_qos(job, *row.second), *own); });
  const auto is_own_node = [&](model::NodeId id) { return std::ranges::binary_search(own->nodes, id); };
  return std::ranges::any_of(state.partitions, [&](const auto& other) {
    return preempts(job, *other) && std::ranges::any_of(other->nodes, is_own_node);
  });
}

bool shares_cores(const model::Allocation& allocation, const sched::Placement& placement) {
  return std::ranges::any_of(allocation.shares, [&](const model::NodeShare& held) {
    const auto wanted = std::ranges::lower_bound(placement.shares, held.node, {}, &model::NodeShare::node);
    if (wanted == placement.shares.end() || wanted->node != held.node) return false;
    for (std::size_t word = 0; word < std::min(held.cores.size(), wanted->cores.size()); ++word)
      if (held.cores[word] & wanted->cores[word]) return true;
    return false;
  });
}

/// The plan does not name them: gang scheduling suspends them when the start is applied.
std::size_t suspended_by(const State& state, const model::Job& job, const sched::Placement& placement) {
  const model::PreemptRule& rule = state.settings.preempt;
  if (!rule.gang()) return 0;
  const auto tier_of = [&](const model::Job& each, const std::string& name) {
    const model::Partition* partition = state.partition(name);
    return partition ? acct::preempt_tier(rule, *state.books, each, *partition) : 0;
  };
  const auto tier = tier_of(job, placement.partition);
  std::size_t count = 0;
  state.active.for_each([&](std::uint64_t, const auto& other) {
    if (other->state.running() && other->allocation && shares_cores(*other->allocation, placement) &&
        tier_of(*other, other->partition) < tier)
      ++count;
    return true;
  });
  return count;
}

}  // namespace

std::int64_t thread_cpu_ms() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return (used.tv_sec * 1000) + (used.tv_nsec / 1'000'000);
}

TrialStart trial_start(sched::Planner& planner, const State& state, sched::Limits limits, const model::Job& job,
                       TimeS now) {
  sched::View view = ctld::scheduler_view(state);
  view.pending.set(job.id.v, std::make_shared<const model::Job>(job));
  limits.focus = job.id;
  limits.report_starts = false;
  const sched::Plan plan = planner.plan(view, limits, now);
  const auto preempted =
      static_cast<std::size_t>(std::ranges::count(plan.preempted, job.id, &sched::Preempted::preemptor));
  if (preempted != 0) return {.starts = true, .preempted = preempted};
  const auto placement = std::ranges::find(plan.starts, job.id, &sched::Placement::job);
  if (placement == plan.starts.end()) return {};
  return {.starts = true, .suspended = suspended_by(state, job, *placement)};
}

std::string preemption_note(const State& state, const model::Job& job, const TrialStart& start) {
  std::string preempts = start.preempted != 0   ? "preempts " + count_text(start.preempted, "job")
                         : start.suspended != 0 ? "suspends " + count_text(start.suspended, "job")
                                                : "";
  if (!is_preemptable(state, job)) return preempts;
  return preempts + (preempts.empty() ? "" : ", and ") + "can be preempted";
}

}  // namespace flurm::api
