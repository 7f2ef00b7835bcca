// leader/leader_timer.cpp — see leader_timer.hpp.
#include "leader/leader_timer.hpp"

#include <algorithm>

#include "acct/claim.hpp"
#include "budget/ledger.hpp"
#include "budget/terms.hpp"
#include "io/clock.hpp"
#include "io/clock_anchor.hpp"
#include "io/worker.hpp"
#include "leader/jobs/cron.hpp"
#include "state/accounting/usage.hpp"
#include "state/cluster/triggers.hpp"
#include "state/jobs/accrual.hpp"
#include "state/jobs/checkpoints.hpp"
#include "state/jobs/job_purge.hpp"
#include "state/jobs/kept_nodes.hpp"
#include "state/jobs/mail.hpp"
#include "state/jobs/pending_rules.hpp"
#include "state/nodes/power.hpp"
#include "state/nodes/reboot.hpp"
#include "state/nodes/removed_nodes.hpp"
#include "state/preemption/turns.hpp"
#include "state/reservations/reservations.hpp"
#include "state/rules.hpp"
#include "translate/calendar.hpp"
#include "translate/partition_qos.hpp"

namespace flurm::ctld {
namespace {

TimeS boot_time_by_the_clock() { return {(io::now_us() - io::boot_clock_us()) / 1'000'000}; }

}  // namespace

bool tick_due(const state::ClusterState& state, TimeS now, std::int64_t resv_over_run_s) {
  if (state::reservations_due(state, now, resv_over_run_s) || state::triggers_due(state, now) ||
      state::reboots_due(state, now) || state::usage_due(state, now) || state::turns_due(state, now) ||
      state::accrual_due(state) || state::audit::expiry_due(state.audit_trail, now) ||
      state::node_purge_due(state, now) || state::kept_nodes_are_due(state, now) || state::has_surplus_tasks(state))
    return true;
  bool due = !state.active.for_each([&](std::uint64_t, const auto& job) {
    if (!job->state.running()) return true;
    if (job->preempt_time) return now < job->end_time;
    if (!state::time_limit_runs(state, *job)) return true;
    const auto& request = *job->request;
    const bool warn = request.warn_signal && !job->time_limit_signaled && now >= state::warning_time(*job);
    return !warn && now < job->end_time && !state::time_mails_due(state, *job, now);
  });
  if (due) return true;
  due = !state.steps.for_each(
      [&](std::uint64_t, const auto& step) { return !step->time_over(now) || !state.job(step->job)->state.running(); });
  if (due) return true;
  due = state.settings.min_job_age_s && !state.finished.for_each([&](std::uint64_t, const auto& finished) {
    // Only the oldest counts. Forgetting in batches keeps a busy cluster's log short.
    return now - finished->end_time < std::int64_t{state.settings.min_job_age_s};
  });
  if (due) return true;
  return !state.timed.for_each([&](std::uint64_t, const auto& job) {
    if (!job->state.pending()) return true;
    for (const model::Dependency& dependency : job->dependencies)
      if (dependency.after_minutes) return false;
    return !state::misses_deadline(state, *job, now);
  });
}

LeaderTimer::LeaderTimer(ControllerContext& context, Scheduler& scheduler, ReservationKeeper& reservations)
    : context_(context),
      scheduler_(scheduler),
      reservations_(reservations),
      scripts_(context),
      timer_(context.loop, [this] { beat(); }) {}

void LeaderTimer::start() {
  scripts_.start(*context_.replica.snapshot(), io::now());
  absence_.lead(io::now());
  boot_time_ = boot_time_by_the_clock();
  timer_.start(1000, 1000);
  started_ = true;
}

void LeaderTimer::elected(std::int64_t outage_s) { absence_.elected(io::now(), outage_s); }

void LeaderTimer::stop() {
  timer_.stop();
  started_ = false;
}

void LeaderTimer::beat() {
  absence_.beat(io::now());
  const auto state = context_.replica.snapshot();
  if (!ticking_) io::spawn(tick_if_due());
  scripts_.look(*state, io::now());
  reservations_.look();
  look_for_unknown_qos(*state);
  if (!setting_cron_ && !state->crontabs.empty()) io::spawn(set_cron_starts());
  if (!state->pending.empty() || may_have_borrowers(*state)) scheduler_.request();
}

/// What check_partition_qos() does not refuse: a QOS that is missing at startup, or that was deleted.
void LeaderTimer::look_for_unknown_qos(const state::ClusterState& state) {
  if (state.books_version == 0) return;
  Result<void> known = check_default_qos_list(context_.default_qos_list, *state.books);
  if (state.budgets)
    for (const auto& [key, each] : state.budgets->budgets())
      if (known) known = budget::check_qos(each->terms(), *state.books);
  if (known)
    missing_job_qos_.clear();
  else
    missing_job_qos_.set({known.error().text});
  const auto told = std::exchange(unknown_qos_, {});
  for (const auto& partition : state.partitions) {
    if (partition->qos.empty() || acct::partition_qos(*state.books, &*partition) != 0) continue;
    unknown_qos_.emplace(partition->name, partition->qos);
    if (!told.contains({partition->name, partition->qos}))
      log(Level::error, "partition.unknown_qos",
          {{"partition", partition->name},
           {"qos", partition->qos},
           {"effect", "no job starts in the partition until this QOS is added with sacctmgr"}});
  }
  if (unknown_qos_.empty())
    missing_qos_.clear();
  else
    missing_qos_.set({"no job starts in a partition whose QOS does not exist (see partition.unknown_qos in the log)"});
}

/// Smaller steps are corrections.
std::int64_t LeaderTimer::clock_leap_s() {
  constexpr std::int64_t kLeapMinS = 60;
  const std::int64_t leap_s = boot_time_by_the_clock() - boot_time_;
  if (leap_s >= kLeapMinS && context_.replica.snapshot()->follows(state::Rule::follows_clock_leaps)) return leap_s;
  boot_time_ = boot_time_ + leap_s;
  return 0;
}

io::Task<> LeaderTimer::tick_if_due() {
  ticking_ = true;
  const std::int64_t over_run = reservation_over_run_s(*context_.config);
  // With limits on accruing, or reservations that end when nobody uses them, the answer takes the whole queue.
  auto looking = io::on_worker(context_.loop, [state = context_.replica.snapshot(), now = io::now(), over_run] {
    return tick_due(*state, now, over_run);
  });
  const bool is_due = co_await looking;
  if (const std::int64_t leap_s = clock_leap_s(); (is_due || leap_s != 0) && started_) {
    state::Tick tick{over_run, last_usage_reset(*context_.config, context_.boot_time, io::now(), kLocalZone)};
    absence_.beat(io::now());  // it may have stood still while it looked
    tick.unheard_until = absence_.unheard_until(io::now());
    tick.clock_leap_s = leap_s;
    if (leap_s != 0) log(Level::warn, "ctld.clock_leapt", {{"seconds", leap_s}});
    const Result<state::Reply> reply = co_await context_.replica.propose(tick);
    if (reply) boot_time_ = boot_time_ + leap_s;
    if (!reply) log(Level::warn, "ctld.tick_not_committed", {{"error", reply.error().text}});
  }
  ticking_ = false;
}

/// Says when jobs of scrontabs that have run start next.
io::Task<> LeaderTimer::set_cron_starts() {
  setting_cron_ = true;
  const auto state = context_.replica.snapshot();
  state::SetCronStarts command;
  state->crontabs.for_each([&](std::uint64_t, const auto& crontab) {
    for (JobId id : crontab->jobs)
      if (const model::Job* job = state->job(id); job && job->state.pending() && job->cron && job->cron->start_wanted)
        command.starts.push_back({id, next_cron_start(*job->cron, io::now())});
    return true;
  });
  if (!command.starts.empty()) {
    const Result<state::Reply> reply = co_await context_.replica.propose(std::move(command));
    if (!reply) log(Level::warn, "ctld.cron_not_committed", {{"error", reply.error().text}});
  }
  setting_cron_ = false;
}

}  // namespace flurm::ctld
