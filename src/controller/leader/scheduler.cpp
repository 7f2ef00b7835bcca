// leader/scheduler.cpp — see scheduler.hpp.
#include "leader/scheduler.hpp"

#include <algorithm>

#include "acct/limit_reason.hpp"
#include "base/debug_flags.hpp"
#include "base/health.hpp"
#include "base/hostlist.hpp"
#include "base/log_places.hpp"
#include "fmt/format.h"
#include "io/clock.hpp"
#include "io/crash_handler.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "translate/plan_parts.hpp"

namespace flurm::ctld {
namespace {

/// Expected starts shift with every end of a job: to follow each shift would fill the log.
constexpr std::uint64_t kStartsEveryMs = 1000;

/// When a partition opens or closes, all of its jobs wait for something else. In one entry of the log that would stop
/// the loop for as long as the queue is, and each job would be in memory twice.
constexpr std::uint32_t kWaitingMax = 5000;

/// After a pass that started nothing: the planner takes a fifth of a core at most, and many submissions to a full or
/// closed partition share one entry of the log.
std::uint64_t pause_ms(std::uint64_t pass_us) { return std::clamp<std::uint64_t>(4 * pass_us / 1000, 10, 500); }

state::PreemptJobs preempting(const sched::Plan& plan) {
  state::PreemptJobs command;
  for (const sched::Preempted& each : plan.preempted) {
    log(Level::info, "sched.preempt", {{"job", each.job.v}, {"for", each.preemptor.v}});
    command.pairs.push_back({each.job, each.preemptor, each.partition});
  }
  return command;
}

/// SlurmSchedLogFile. A plan names a waiting job only when something about it has changed.
void log_plan(const state::ClusterState& state, const sched::Plan& plan, std::uint64_t took_us) {
  if (!schedule_log_is_on() || (plan.starts.empty() && plan.waiting.empty() && plan.preempted.empty())) return;
  schedule_log("sched.pass", {{"queue", state.pending.size()}, {"starts", plan.starts.size()}, {"us", took_us}});
  for (const sched::Placement& each : plan.starts) {
    std::vector<std::string> nodes;
    std::uint32_t cpus = 0;
    for (const model::NodeShare& share : each.shares) {
      if (const model::Node* node = state.node(share.node)) nodes.push_back(node->config.name);
      cpus += share.cpus;
    }
    schedule_log("sched.allocate",
                 {{"job_id", std::to_string(each.job.v) + (each.task == kNoVal32 ? "" : fmt::format("_{}", each.task))},
                  {"nodes", compress_hosts_sorted(nodes)},
                  {"cpus", cpus},
                  {"partition", each.partition},
                  {"by", each.backfilled ? "backfill" : "main"}});
  }
  for (const sched::Preempted& each : plan.preempted)
    schedule_log("sched.preempt", {{"job_id", each.job.v}, {"for", each.preemptor.v}});
  for (const sched::Waiting& each : plan.waiting)
    if (const model::Job* job = state.job(each.job); job && job->reason != each.reason)  // expected starts shift often
      schedule_log("sched.wait", {{"job_id", each.job.v}, {"reason", acct::reason_name(each.reason)}});
}

void count_pass(Statistics& statistics, std::uint64_t took_us, std::size_t queue) {
  ++statistics.passes;
  statistics.pass_us.add(took_us);
  statistics.pass_last_us = static_cast<std::uint32_t>(took_us);
  statistics.pass_max_us = std::max(statistics.pass_max_us, statistics.pass_last_us);
  statistics.pass_sum_us += took_us;
  statistics.pass_depth_sum += queue;
  statistics.pass_queue_length = static_cast<std::uint32_t>(queue);
}

std::uint32_t backfilled_components(const state::ClusterState& state, const state::Schedule& part) {
  const auto is_one = [&](const state::Schedule::Start& each) {
    const model::Job* job = each.backfilled ? state.job(each.job) : nullptr;
    return job && job->het;
  };
  return static_cast<std::uint32_t>(std::ranges::count_if(part.starts, is_one));
}

void count_backfill(Statistics& statistics, const sched::BackfillCount& count, TimeS now) {
  if (!count.ran || count.ended_early) return;
  FLURM_TRACE("sched.backfill", {"queue", count.queue}, {"looked", count.looked}, {"tried", count.tried},
              {"places", count.places});
  ++statistics.backfill_passes;
  statistics.backfill_last_us = statistics.pass_last_us;
  statistics.backfill_max_us = std::max(statistics.backfill_max_us, statistics.pass_last_us);
  statistics.backfill_sum_us += statistics.pass_last_us;
  statistics.backfill_when = now;
  statistics.backfill_looked_sum += statistics.backfill_looked = count.looked;
  statistics.backfill_tried_sum += statistics.backfill_tried = count.tried;
  statistics.backfill_queue_sum += statistics.backfill_queue = count.queue;
  statistics.backfill_places_sum += statistics.backfill_places = count.places;
}

}  // namespace

void Scheduler::request() {
  wanted_ = true;
  if (!running_ && !stopped_) return io::spawn(run());
  if (is_urgent()) pause_.end();
}

bool Scheduler::is_urgent() const {
  const auto state = context_.replica.snapshot();
  return patience_.is_over(state->active.size()) || new_jobs_.are_waiting(*state);
}

io::Task<> Scheduler::run() {
  running_ = true;
  while (wanted_ && !stopped_) {
    wanted_ = false;
    auto snapshot = context_.replica.snapshot();
    const std::size_t queue = snapshot->pending.size();
    if (context_.scheduler_suspended) continue;
    const bool by_partition = context_.config->sched_params.reduce_completing_frag;
    if (queue != 0 && !by_partition && others_complete(*snapshot, context_.config->complete_wait, io::now())) {
      wanted_ = true;
      co_await io::sleep(context_.loop, 100);
      continue;
    }
    auto checking = group_access_.check(snapshot);
    std::optional<state::SetBarredUsers> barred = co_await checking;
    if (stopped_) group_access_.stop();  // the check may have started its timers again
    if (barred && !stopped_) {
      const Result<state::Reply> reply = co_await context_.replica.propose(std::move(*barred));
      if (!reply) break;
      wanted_ = true;
      continue;
    }
    if (queue == 0) {
      auto promoting = promote_only(snapshot);
      if (!co_await promoting) break;
      continue;
    }
    const std::uint64_t begin_us = io::monotonic_us();
    sched::Limits these = limits(*snapshot, begin_us / 1000);
    if (by_partition)
      these.closed_partitions = completing_partitions(*snapshot, context_.config->complete_wait, io::now());
    if (!these.closed_partitions.empty())
      log(Level::debug, "sched.completing",
          {{"partitions", fmt::format("{}", fmt::join(these.closed_partitions, ","))}});
    auto work = io::on_worker(context_.loop, [planner = planner_, promoter = promoter_, snapshot,
                                              limits = std::move(these), now = io::now()] {
      const crash::Activity activity({.activity = crash::kScheduler});
      health::Condition stuck;
      stuck.set({"a scheduling cycle has been running for over a minute"}, std::chrono::minutes(1));
      if (!may_have_borrowers(*snapshot)) return planner->plan(scheduler_view(*snapshot), limits, now);
      state::ClusterState promoted = *snapshot;
      std::vector<sched::Promotion> promotions = promoter->promote(promoted, now);
      sched::Plan made = planner->plan(scheduler_view(promoted), limits, now);
      made.promoted = std::move(promotions);
      return made;
    });
    sched::Plan plan = co_await work;
    if (stopped_) break;
    const std::uint64_t took_us = io::monotonic_us() - begin_us;
    count_pass(context_.statistics, took_us, queue);
    count_backfill(context_.statistics, plan.backfill, io::now());
    log_plan(*snapshot, plan, took_us);
    const bool has_searched = plan.backfill.tried != 0;
    if (has_searched)
      pace_.passed(io::monotonic_ms(), took_us / 1000, std::ranges::any_of(plan.starts, &sched::Placement::backfilled));
    const bool puts_backfill_off = has_searched && !pace_.is_due(io::monotonic_ms());
    if (puts_backfill_off)
      log(Level::debug, "sched.backfill_slow", {{"ms", took_us / 1000}, {"tried", plan.backfill.tried}});
    const bool starts_some = !plan.starts.empty();
    if (plan.waiting.size() == kWaitingMax) wanted_ = true;
    patience_.passed(snapshot->active.size(), plan.starts.size());
    new_jobs_.passed(*snapshot, plan);
    auto committing = commit(std::move(plan), *snapshot);
    if (!co_await committing) break;
    if (starts_some || puts_backfill_off || is_urgent()) continue;
    co_await pause_.rest(pause_ms(took_us));
  }
  running_ = false;
}

sched::Limits Scheduler::limits(const state::ClusterState& state, std::uint64_t now_ms) {
  const bool backfills = pace_.is_due(now_ms) && !(new_jobs_.are_waiting(state) && pace_.gives_way());
  if (backfills)
    backfill_timer_.stop();
  else
    backfill_timer_.start(pace_.left_ms(now_ms) + 1);
  const bool tell_starts = backfills && now_ms - starts_told_ms_ >= kStartsEveryMs;
  if (tell_starts) starts_told_ms_ = now_ms;
  sched::Limits limits = scheduler_limits(*context_.config, context_.backfill_policy);
  limits.backfills_now = backfills;
  limits.report_starts = tell_starts;
  limits.waiting_max = kWaitingMax;
  return limits;
}

io::Task<bool> Scheduler::promote_only(std::shared_ptr<const state::ClusterState> snapshot) {
  if (stopped_ || !may_have_borrowers(*snapshot)) co_return true;
  auto work = io::on_worker(context_.loop, [promoter = promoter_, snapshot, now = io::now()] {
    const crash::Activity activity({.activity = crash::kScheduler});
    state::ClusterState promoted = *snapshot;
    return promoter->promote(promoted, now);
  });
  std::vector<sched::Promotion> promotions = co_await work;
  if (stopped_ || promotions.empty()) co_return true;
  auto promoting = promote(std::move(promotions));
  co_return co_await promoting;
}

io::Task<bool> Scheduler::promote(std::vector<sched::Promotion> promotions) {
  const auto books = context_.replica.snapshot()->books;
  for (const sched::Promotion& each : promotions)
    if (const acct::Qos* qos = books->qos.find(each.qos))
      log(Level::info, "sched.promote", {{"job", each.job.v}, {"qos", qos->name}});
  const Result<state::Reply> reply = co_await context_.replica.propose(promotion_command(promotions));
  if (!reply) log(Level::warn, "sched.promotion_not_committed", {{"error", reply.error().text}});
  co_return reply.has_value();
}

io::Task<bool> Scheduler::commit(sched::Plan plan, const state::ClusterState& planned_on) {
  if (!plan.promoted.empty()) {
    auto promoting = promote(std::move(plan.promoted));
    if (!co_await promoting) co_return false;
  }
  if (!plan.preempted.empty()) {
    const Result<state::Reply> reply = co_await context_.replica.propose(preempting(plan));
    if (!reply) log(Level::warn, "sched.preemption_not_committed", {{"error", reply.error().text}});
    if (!reply) co_return false;
  }
  for (state::Schedule& part : parts_of(std::move(plan), planned_on)) {
    if (stopped_) co_return false;
    if (drop_outdated(part, planned_on, *context_.replica.snapshot()) != 0) wanted_ = true;
    auto committing = commit_part(std::move(part), planned_on);
    if (!co_await committing) co_return false;
  }
  co_return true;
}

io::Task<bool> Scheduler::commit_part(state::Schedule part, const state::ClusterState& planned_on) {
  using Start = state::Schedule::Start;
  const auto has_lock = [&](const Start& each) {  // otherwise this only requests it
    const model::Job* job = planned_on.job(each.job);
    const model::ClusterId self = planned_on.federation.self;
    return !job || !job->fed || model::origin_of(each.job) == self || job->fed->holder == self;
  };
  const auto starts = static_cast<std::uint32_t>(std::ranges::count_if(part.starts, has_lock));
  const auto backfilled = static_cast<std::uint32_t>(std::ranges::count(part.starts, true, &Start::backfilled));
  const std::uint32_t backfilled_het = backfilled_components(planned_on, part);
  const bool in_reservation =
      std::ranges::any_of(part.starts, [](const Start& each) { return !each.reservation.empty(); });
  const Result<state::Reply> reply = co_await context_.replica.propose(std::move(part));
  if (!reply) log(Level::warn, "sched.plan_not_committed", {{"error", reply.error().text}});
  if (!reply) co_return false;
  if (in_reservation) reservations_.nodes_taken();
  context_.statistics.jobs_started += starts;
  context_.statistics.backfilled += backfilled;
  context_.statistics.backfilled_het += backfilled_het;
  if (starts > 0)
    log(Level::debug, "sched.started",
        {{"jobs", starts}, {"backfilled", backfilled}, {"queue", planned_on.pending.size()}});
  co_return true;
}

}  // namespace flurm::ctld
