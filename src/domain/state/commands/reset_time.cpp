// state/commands/reset_time.cpp — moves the cluster's time back after a wrong clock has put it ahead.
//
// Everything that happened since then has the same time, which is still in the future. It becomes the present. Only
// submission and resize times stay, because they identify a job's records in accounting.
#include <algorithm>
#include <vector>

#include "state/accounting/budgets.hpp"
#include "state/accounting/reports.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/steps/steps.hpp"

namespace flurm::state {
namespace {

class TimeReset {
 public:
  TimeReset(ClusterState& state, TimeS right) : state_(state), wrong_(state.now), right_(right) {}

  void run() {
    state_.now = state_.time_reset = right_;
    for (TimeS* each : {&state_.usage_counted, &state_.usage_reset, &state_.slice_began, &state_.drain.since,
                        &state_.migration.since, &state_.federation.resumed, &state_.federation.removed_pruned})
      clamp(*each);
    clamp(state_.next_node_purge);
    for (auto& [id, session] : state_.sessions) clamp(session.last);
    for (auto& [id, sibling] : state_.federation.siblings) {
      clamp(sibling.since);
      clamp(sibling.connected);
      shift(sibling.sync_deadline);
    }
    if (state_.budgets) edit_budgets(state_, [&](budget::Ledger& ledger) { ledger.rewind(right_); });
    const ClusterState before = state_;
    before.jobs.for_each([&](std::uint64_t, const auto& job) { return reset_job(*job); });
    before.steps.for_each([&](std::uint64_t key, const auto& step) {
      if (step->start_time > right_)
        edit_step(state_, step->job, static_cast<std::uint32_t>(key), [&](model::Step& s) { s.start_time = right_; });
      return true;
    });
    before.finished.for_each([&](std::uint64_t order, const auto& finished) {
      if (finished->end_time > right_)
        state_.finished.set(order, std::make_shared<const Finished>(Finished{finished->job, right_}));
      return true;
    });
    before.nodes.for_each([&](std::uint64_t, const auto& node) {
      edit_node(state_, node->id, [&](model::Node& n) { reset_node(n); });
      return true;
    });
    for (auto& trigger : state_.triggers) {
      model::Trigger changed = *trigger;
      shift(changed.due);
      shift(changed.rests_until);
      trigger = std::make_shared<const model::Trigger>(std::move(changed));
    }
    state_.jobs_changed = state_.nodes_changed = state_.partitions_changed = state_.config_changed =
        state_.reservations_changed = right_;
    state_.dependencies_stale = true;
  }

 private:
  /// For the time of something that has happened.
  void clamp(TimeS& time) const { time = std::min(time, right_); }
  /// For a deadline that was counted from the wrong time.
  void shift(TimeS& time) const {
    if (time >= wrong_) time = time - (wrong_ - right_);
  }

  bool reset_job(const model::Job& job) {
    if (std::max({job.submit_time, job.eligible_time, job.accrue_time, job.start_time, job.suspend_time,
                  job.preempt_time, job.state.ended() ? job.end_time : TimeS{},
                  job.recovery ? job.recovery->stalled_at : TimeS{}}) <= right_)
      return true;
    edit_job(state_, job.id, [&](model::Job& changed) { reset_times(changed); });
    if (reporting(state_) && !job.state.pending() && job.start_time > right_) report_adopted(state_, job.id);
    return true;
  }

  void reset_times(model::Job& job) const {
    constexpr std::int64_t kRequeueDelayMaxS = 3600;
    if (job.state.ended() || job.state.pending())
      clamp(job.end_time);
    else if (job.start_time > right_)
      job.end_time = job.end_time - (job.start_time - right_);  // its time limit starts again
    else if (job.preempt_time)
      shift(job.end_time);
    for (TimeS* each : {&job.accrue_time, &job.start_time, &job.suspend_time, &job.last_sched_eval, &job.preempt_time,
                        &job.time_limit_signaled})
      clamp(*each);
    if (job.recovery) clamp(job.recovery->stalled_at);
    if (job.recovery) shift(job.recovery->kept.until);
    if (const TimeS begin = job.request->begin_time;
        job.restart_count != 0 && begin > wrong_ && begin <= wrong_ + kRequeueDelayMaxS) {
      model::JobRequest request = *job.request;
      shift(request.begin_time);
      job.request = std::make_shared<const model::JobRequest>(std::move(request));
    }
    if (job.eligible_time > right_)
      job.eligible_time = job.state.pending() ? std::max(right_, job.request->begin_time) : right_;
  }

  void reset_node(model::Node& node) const {
    for (TimeS* each : {&node.reason_time, &node.last_response, &node.last_busy, &node.reboot_asked, &node.power.since})
      clamp(*each);
    shift(node.resume_after);
  }

  ClusterState& state_;
  const TimeS wrong_, right_;
};

}  // namespace

Reply apply_to(ClusterState& state, const ResetTime& command) {
  if (state.now - command.to <= ResetTime::kToleranceS)
    return {.code = Errc::already_done, .text = "the cluster's time is not ahead"};
  TimeReset(state, command.to).run();
  return {};
}

}  // namespace flurm::state
