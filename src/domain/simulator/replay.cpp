// simulator/replay.cpp — see replay.hpp.
#include "simulator/replay.hpp"

#include <algorithm>

#include "budget/ledger.hpp"
#include "model/priority.hpp"
#include "simulator/executor.hpp"
#include "simulator/node_keeper.hpp"
#include "simulator/timed_rules.hpp"
#include "state/accounting/usage.hpp"
#include "state/preemption/turns.hpp"
#include "state/reservations/reservations.hpp"
#include "translate/calendar.hpp"
#include "translate/plan_parts.hpp"
#include "translate/promoter.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::simulator {
namespace {

constexpr std::int64_t kMinuteS = 60, kDayS = 86'400, kGiveUpS = 400 * kDayS;
/// After a backfill cycle with so many searches, the next waits. The longest pause is Slurm's default bf_interval.
constexpr std::int64_t kLongCycle = 64, kSearchesPerS = 8, kBackfillPauseMaxS = 30;

class Replay {
 public:
  Replay(state::ClusterState state, const Scenario& scenario, std::span<const workload::Job> jobs,
         const Observer& observer)
      : state_(std::move(state)),
        scenario_(scenario),
        jobs_(jobs),
        observer_(observer),
        limits_(ctld::scheduler_limits(*scenario.config, scenario.policy)),
        faults_(scenario.faults),
        submitter_(state_, *scenario.config, planner_, faults_ ? scenario.retry_rules : conf::RetryRules(),
                   scenario.default_qos_list),
        executor_(state_, jobs, faults_ ? &*faults_ : nullptr),
        keeper_(state_, scenario, faults_ ? &*faults_ : nullptr) {}

  Outcome run(std::span<const JobKey> present) && {
    for (const JobKey& key : present) executor_.track(submitted_++, key);
    executor_.follow();
    for (TimeS now = state_.now; !is_over(now); now = next_event()) step(now);
    Outcome outcome = std::move(executor_).take_outcome();
    outcome.nodes = std::move(keeper_).take_outcome();
    return outcome;
  }

 private:
  bool is_over(TimeS now) const {
    return submitted_ == jobs_.size() &&
           (executor_.finished() == jobs_.size() || now - executor_.last_progress() > kGiveUpS);
  }

  void step(TimeS now) {
    state_.now = now;
    tick(executor_.complete_due_jobs());
    advance_reservations();
    const auto submitted = submit_due_jobs();
    schedule_all();
    if (keeper_.is_active() && keeper_.act([&] { schedule(true); })) {
      executor_.follow();
      schedule_all();
    }
    watch_pending_jobs();
    if (next_renewal_ <= now) next_renewal_ = first_renewal();
    if (observer_.on_state) observer_.on_state(state_);
    for (const auto& [index, key] : submitted) {
      const model::Job* job = state_.pending.find(key.first.v);
      if (observer_.on_waiting && job && jobs_[index].eligible <= now &&
          (!job->array || job->array->pending.contains(0)))
        observer_.on_waiting(index, job->id, state_);
    }
    if (observer_.on_progress) observer_.on_progress(executor_.finished());
  }

  /// A tick visits every running job, so purging and accrual get at most one a minute.
  void tick(bool has_overdue_jobs) {
    const TimeS now = state_.now;
    const std::int64_t over_run_s = ctld::reservation_over_run_s(*scenario_.config);
    if (!has_overdue_jobs && now - last_tick_ < kMinuteS && !state::usage_due(state_, now) &&
        !state::turns_due(state_, now) && !state::reservations_due(state_, now, over_run_s))
      return;
    last_tick_ = now;
    std::ignore =
        execute(state_, state::Tick{over_run_s, ctld::last_usage_reset(*scenario_.config, {}, now, scenario_.zone)});
    executor_.follow();
  }

  void advance_reservations() {
    for (const auto& known : std::vector(state_.reservations)) {
      if (!ctld::occurrence_is_over(*known, state_.now)) continue;
      state::PutReservation command{
          .reservation = *known, .replaces = known->version, .moved_only = true, .next_occurrence = true};
      while (ctld::occurrence_is_over(command.reservation, state_.now))
        ctld::move_to_next_occurrence(command.reservation, command.reservation.start, scenario_.zone);
      std::ignore = execute(state_, std::move(command));
    }
  }

  /// Returns the first job of each accepted submission.
  std::vector<std::pair<std::size_t, JobKey>> submit_due_jobs() {
    std::vector<std::pair<std::size_t, JobKey>> accepted;
    while (submitted_ < jobs_.size() && jobs_[submitted_].submit <= state_.now) {
      const auto group = first_submission(jobs_.subspan(submitted_));
      const auto keys = submitter_.submit(group);
      if (keys) accepted.emplace_back(submitted_, keys->front());
      for (std::size_t i = 0; i < group.size(); ++i, ++submitted_)
        keys ? executor_.track(submitted_, (*keys)[i]) : executor_.reject(submitted_, keys.error());
    }
    return accepted;
  }

  /// A start lets another job start only by a dependency or by preemption.
  void schedule_all() {
    if (state_.pending.empty()) promote();
    while (!state_.pending.empty() && schedule(false) && (state_.settings.preempt.enabled() || had_dependent_jobs_)) {
    }
  }

  void promote() {
    for (const sched::Promotion& each : promoter_.promote(state_, state_.now))
      executor_.count_promotion(*state_.job(each.job));
  }

  TimeS first_renewal() const {
    TimeS first = kNever;
    if (!state_.budgets) return first;
    for (const auto& [key, budget] : state_.budgets->budgets())
      if (const TimeS renewal = budget->at(state_.now).renews_at()) first = std::min(first, renewal);
    return first;
  }

  /// Returns whether a job was started or preempted.
  bool schedule(bool reports_starts) {
    promote();
    limits_.report_starts = reports_starts;
    limits_.backfills_now = reports_starts || state_.now >= next_backfill_;
    had_dependent_jobs_ = !state_.dependent.empty();
    is_backfill_owed_ = !limits_.backfills_now;
    sched::Plan plan = planner_.plan(ctld::scheduler_view(state_), limits_, state_.now);
    if (plan.backfill.tried >= kLongCycle)
      next_backfill_ = state_.now + std::min<std::int64_t>(plan.backfill.tried / kSearchesPerS, kBackfillPauseMaxS);
    state::PreemptJobs preemption;
    for (const sched::Preempted& each : plan.preempted)
      preemption.pairs.push_back({each.job, each.preemptor, each.partition});
    if (!preemption.pairs.empty()) std::ignore = execute(state_, std::move(preemption));
    for (state::Schedule& part : ctld::parts_of(std::move(plan), state_))
      std::ignore = execute(state_, std::move(part));
    return executor_.follow();
  }

  /// A requeue sets a begin time, too.
  void watch_pending_jobs() {
    begin_times_.erase(begin_times_.begin(), begin_times_.upper_bound(state_.now));
    PersistentMap<model::Job>::diff(watched_, state_.pending, [&](std::uint64_t, const auto& old, const auto& job) {
      // An empty budget has added its QOS after the last pass.
      if (job && state_.budgets && !job->request->qos_list.empty() &&
          (!old || old->request->qos_list != job->request->qos_list))
        begin_times_.insert(state_.now + 1);
      if (job && job->request->begin_time > state_.now) begin_times_.insert(job->request->begin_time);
      if (job) watch_pause(model::retry_paused_until(*job));
      if (job) executor_.note_budget_hold(*job);
    });
    watched_ = state_.pending;
    PersistentMap<model::UserFailures>::diff(watched_users_, state_.user_failures,
                                             [&](std::uint64_t, const auto&, const auto& user) {
                                               if (user) watch_pauses(*user);
                                             });
    watched_users_ = state_.user_failures;
  }

  void watch_pauses(const model::UserFailures& user) {
    for (const auto* streaks : {&user.streaks, &user.gpu_streaks})
      for (const model::UserFailures::Streak& streak : *streaks)
        for (const TimeS submitted : {TimeS{}, kNever})
          if (streak.is_avoided) watch_pause(streak.paused_until(submitted, streak.failed_array));
  }

  void watch_pause(TimeS end) {
    if (end > state_.now) begin_times_.insert({end, end + model::kTrialRunS});
  }

  /// Whether a pending job can become able to start between the other events: by PreemptExemptTime, limits on
  /// running minutes, accrual, delayed dependencies, floating reservations, or reservations that depend on age.
  bool needs_polling() const {
    return has_timed_rules_ || !state_.timed.empty() || !state_.reservations.empty() ||
           limits_.options.bf_min_age_reserve != 0;
  }

  TimeS next_periodic_event() const {
    const model::Settings& settings = state_.settings;
    const TimeS now = state_.now;
    // After an idle day the intervals grow, so that a job which can never start costs little.
    const std::int64_t idle_s = state_.active.empty() ? now - executor_.last_progress() : 0;
    const TimeS from = now + std::max<std::int64_t>(idle_s - kDayS, 0) / 20;
    TimeS next = !state_.pending.empty() && needs_polling() ? from + kMinuteS : kNever;
    if (settings.multifactor) {
      const std::int64_t period_s = std::max<std::int64_t>(settings.priority.calc_period_s, 1);
      next = std::min(next, model::PriorityScale::at(settings.priority, from + period_s));
    }
    const TimeS slice_end = std::max(now + 1, state_.slice_began + settings.preempt.time_slice_s);
    return state::turns_due(state_, slice_end) ? std::min(next, slice_end) : next;
  }

  TimeS next_event() const {
    TimeS next = std::min(executor_.next_event(), next_periodic_event());
    next = std::min(next, keeper_.next_event().value_or(kNever));
    next = std::min(next, next_renewal_);
    if (const TimeS test = promoter_.next_test()) next = std::min(next, std::max(test, state_.now + kMinuteS));
    if (is_backfill_owed_ && next_backfill_ > state_.now) next = std::min(next, next_backfill_);
    if (submitted_ < jobs_.size()) next = std::min(next, jobs_[submitted_].submit);
    if (!begin_times_.empty()) next = std::min(next, *begin_times_.begin());
    for (const auto& each : state_.reservations)
      for (const TimeS edge :
           {each->start, each->end, each->end + 1, each->end + 1 + ctld::reservation_over_run_s(*scenario_.config)})
        if (edge > state_.now) next = std::min(next, edge);
    return next;
  }

  state::ClusterState state_;
  const Scenario& scenario_;
  std::span<const workload::Job> jobs_;
  const Observer& observer_;
  sched::Limits limits_;
  sched::Planner planner_;
  ctld::Promoter promoter_;
  std::optional<Faults> faults_;
  Submitter submitter_;
  Executor executor_;
  NodeKeeper keeper_;
  const bool has_timed_rules_ = has_timed_rules(state_);
  std::size_t submitted_ = 0;
  TimeS last_tick_, next_backfill_, next_renewal_;
  bool is_backfill_owed_ = false, had_dependent_jobs_ = false;
  PersistentMap<model::Job> watched_;
  PersistentMap<model::UserFailures> watched_users_;
  std::set<TimeS> begin_times_;
};

}  // namespace

Outcome replay(state::ClusterState state, const Scenario& scenario, std::span<const workload::Job> jobs,
               std::span<const JobKey> present, const Observer& observer) {
  return Replay(std::move(state), scenario, jobs, observer).run(present);
}

}  // namespace flurm::simulator
