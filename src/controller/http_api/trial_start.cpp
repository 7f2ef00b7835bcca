// http_api/trial_start.cpp — see trial_start.hpp.
#include "http_api/trial_start.hpp"

#include <algorithm>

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

}  // namespace

TrialStart trial_start(sched::Planner& planner, const State& state, sched::Limits limits, const model::Job& job,
                       TimeS now) {
  sched::View view = ctld::scheduler_view(state);
  view.pending.set(job.id.v, std::make_shared<const model::Job>(job));
  limits.focus = job.id;
  limits.report_starts = false;
  const sched::Plan plan = planner.plan(view, limits, now);
  const auto preempted =
      static_cast<std::size_t>(std::ranges::count(plan.preempted, job.id, &sched::Preempted::preemptor));
  return {preempted != 0 || std::ranges::count(plan.starts, job.id, &sched::Placement::job) != 0, preempted};
}

std::string preemption_note(const State& state, const model::Job& job, const TrialStart& start) {
  std::string preempts = start.preempted != 0 ? "preempts " + count_text(start.preempted, "job") : "";
  if (!is_preemptable(state, job)) return preempts;
  return preempts + (preempts.empty() ? "" : ", and ") + "can be preempted";
}

}  // namespace flurm::api
