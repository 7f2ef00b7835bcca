// state/accounting/reports.cpp — see reports.hpp.
#include "state/accounting/reports.hpp"

#include <algorithm>
#include <utility>

#include "base/sluid.hpp"
#include "recovery/cause.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/jobs/pending_rules.hpp"
#include "state/jobs/retries.hpp"
#include "state/nodes/power.hpp"
#include "state/reservations/reservation_rules.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobReason;
using model::Node;
using model::Step;
using Kind = Report::Kind;
namespace job_flag = model::job_flag;
namespace node_flag = model::node_flag;

/// A full queue takes no more steps. Before format 22, it also dropped those that it had.
bool make_room(ClusterState& state, bool for_step) {
  if (state.settings.reports_max == 0 || state.reports.size() < state.settings.reports_max) return true;
  if (for_step) {
    ++state.reports_dropped;
    return false;
  }
  if (state.step_reports == 0 || state.follows(Rule::keeps_step_records)) return true;
  std::vector<std::uint64_t> steps;
  state.reports.for_each([&](std::uint64_t number, const auto& report) {
    if (report->about_step()) steps.push_back(number);
    return true;
  });
  for (std::uint64_t number : steps) state.reports.erase(number);
  state.reports_dropped += steps.size();
  state.step_reports = 0;
  return true;
}

/// A job that is resumed can be suspended for another job's turn at once. slurmdbd adds up the suspended time correctly
/// only if the two kinds of record alternate.
bool is_reversal(const ClusterState& state, const Report& last, const Report& next) {
  return next.kind == Kind::job_suspend && last.job->state.suspended() != next.job->state.suspended() &&
         state.follows(Rule::reports_each_resumption);
}

void add(ClusterState& state, Report report) {
  if (!reporting(state)) return;
  // A running slurmctld reports its nodes and all reservations; a flush would end the records of its jobs.
  const bool is_our_node = report.node && !report.node->slurms && state.follows(Rule::shares_with_slurm);
  if (state.migration.beside_slurm() && !is_our_node && (report.node || report.reservation)) return;
  if (state.migration.revision != 0 && report.kind == Kind::flush_jobs) return;
  if (report.about_step() && state.settings.enforce & model::enforce_flag::no_steps) return;
  if (!make_room(state, report.about_step())) return;
  report.sequence = state.sequence;
  if (!report.time) report.time = state.now;
  // What one command says twice of a job counts as it said it last.
  const Report* last = state.reports.find(state.next_report - 1);
  const bool again = last && last->sequence == report.sequence && last->kind == report.kind && last->job &&
                     report.job && last->job->id == report.job->id && !report.step &&
                     last->job->restart_count == report.job->restart_count && !is_reversal(state, *last, report);
  if (again && !report.payload) report.payload = last->payload;
  // Of two events in one second, slurmdbd would keep the first one's state.
  const bool same_event = state.follows(Rule::reports_planned_down) && last && last->sequence == report.sequence &&
                          last->kind == Kind::node_down && report.kind == Kind::node_down &&
                          last->node->id == report.node->id;
  report.number = again || same_event ? last->number : state.next_report++;
  state.step_reports += report.about_step() ? 1 : 0;
  const std::uint64_t number = report.number;
  state.reports.set(number, std::make_shared<const Report>(std::move(report)));
}

bool waits(const Job& job) { return job.state.pending() && !job.state.completing(); }
bool begun(const Job& job) { return job.state.running() && !job.state.has(job_flag::configuring); }
bool over(const Job& job) {
  return job.state.ended() || (job.state.has(job_flag::requeue) && !is_undecided(job)) || job.runs_elsewhere();
}

/// Whether the records of a job that is not over differ.
bool differ(const Job& a, const Job& b) {
  const auto pending = [](const Job& job) { return job.array ? job.array->pending : model::TaskSet{}; };
  if (a.time_limit != b.time_limit || a.partition != b.partition || a.eligible_time != b.eligible_time ||
      a.assoc != b.assoc || a.qos != b.qos || (a.priority == 0) != (b.priority == 0) || a.allocation != b.allocation ||
      a.submit_time != b.submit_time || (a.array && b.array && a.array->task != b.array->task) || a.het != b.het ||
      !(pending(a) == pending(b)) || waits_for_power(a) != waits_for_power(b) ||
      (begun(a) && begun(b) && a.waited_for != b.waited_for))
    return true;
  return a.request != b.request && !(*a.request == *b.request);
}

/// Whether those of one that is over do. How its processes ended that were killed with it is no news.
bool ends_differ(const Job& a, const Job& b) {
  return a.cancelled_by != b.cancelled_by || a.state.base != b.state.base || a.end_time != b.end_time ||
         (a.request != b.request && !(*a.request == *b.request));
}

void add_start(ClusterState& state, const Job* before, const std::shared_ptr<const Job>& now) {
  Report report{.kind = Kind::job_start, .job = now};
  const bool keeps = state.settings.store_script || state.settings.store_environment;
  if (keeps && now->request->batch && (!before || before->restart_count != now->restart_count))
    report.payload = now->payload;
  add(state, std::move(report));
}

/// sacct's time windows omit a job without an eligible time. Slurm's have one if they have a begin time, as after a
/// requeue, even while they are held or dependent.
void add_eligible_at_end(ClusterState& state, const Job& pending) {
  if (pending.eligible_time || pending.request->begin_time < pending.submit_time) return;
  auto job = std::make_shared<Job>(pending);
  job->eligible_time = state.now;
  add_start(state, &pending, job);
}

/// The same for a job that could have started in an earlier occurrence of its reservation.
void add_eligible_earlier(ClusterState& state, const Job& pending) {
  constexpr std::int64_t kFirstPassS = 60;  // every job is eligible until the scheduler has seen it
  if (pending.reason != JobReason::reservation || !is_deferred(state, pending) || !pending.eligible_time) return;
  if (pending.last_sched_eval - pending.eligible_time <= kFirstPassS) return;
  auto job = std::make_shared<Job>(pending);
  job->reason = JobReason::none;
  add_start(state, &pending, job);
}

/// Accounting keeps what a job had before it changed its size as a record of its own.
void add_resized(ClusterState& state, const Job& before, const std::shared_ptr<const Job>& now) {
  const TimeS at = now->resize_time;
  const auto going_on = [](Job job) {
    job.state.base = model::JobBase::running;
    return std::make_shared<const Job>(std::move(job));
  };
  const bool suspended = before.state.suspended();
  // Only with the daemon's own number can the end be told of what began at another time.
  add_start(state, &before, std::make_shared<const Job>(before));
  if (suspended) add(state, {.kind = Kind::job_suspend, .time = at, .job = going_on(before)});
  Job ended = before;
  ended.state.flags |= job_flag::resizing;
  ended.end_time = at;
  add(state, {.kind = Kind::job_end, .time = at, .job = std::make_shared<const Job>(std::move(ended))});
  add_start(state, nullptr, now->state.running() ? now : going_on(*now));
  if (suspended) add(state, {.kind = Kind::job_suspend, .time = at, .job = now});
}

/// The job's batch or extern step, of which the state has no record of its own.
std::shared_ptr<const Step> own_step(const Job& job, std::uint32_t slot) {
  static const auto kRequest = std::make_shared<const model::StepRequest>();
  auto step = std::make_shared<Step>();
  step->job = job.id;
  step->slot = slot;
  step->request = kRequest;
  step->nodes = slot == kBatchStep ? job.batch_host : job.allocation ? job.allocation->nodes : "";
  step->start_time = job.start_time;
  return step;
}

void end_own_step(ClusterState& state, JobId id, std::uint32_t slot, std::uint32_t wait_status,
                  std::shared_ptr<const model::StepUsage> usage, TimeS ended_at) {
  const auto job = state.jobs.get(id.v);
  auto step = std::make_shared<Step>(*own_step(*job, slot));
  step->exit_code = wait_status;
  step->usage = std::move(usage);
  add(state, {.kind = Kind::step_end, .time = ended_at, .job = job, .step = std::move(step)});
  edit_job(state, id, [&](Job& changed) { (slot == kBatchStep ? changed.batch_step : changed.extern_step) = false; });
}

bool logs_completions(const ClusterState& state) { return state.follows(Rule::logs_completions) && state.settings.logs_completions; }

/// JobCompType has a record for each run that ends, and for what a job had before it changed its size; Kafka
/// may have one for each that begins.
void note_completion(ClusterState& state, const Job& before, const Job& now) {
  static const auto kEmptyPayload = std::make_shared<const model::JobPayload>();
  const bool resized = now.resize_time && before.resize_time != now.resize_time;
  const bool starts = state.settings.logs_starts && before.state.pending() && now.state.running();
  if (!starts && (over(before) || (!over(now) && !resized))) return;
  auto ended = std::make_shared<Job>(starts || over(now) ? now : before);
  ended->payload = kEmptyPayload;
  if (!starts && !over(now)) {
    ended->state.flags |= job_flag::resizing;
    ended->end_time = now.resize_time;
  }
  add_effect(state, {.action = effect::LogCompletion{.record = std::move(ended)}});
}

/// Jobs cannot use it, nor do they.
bool out_of_use(const Node& node) {
  if (node.power.managed && node.has(node_flag::cloud) && node.has(node_flag::powered_down)) return true;
  if (node.base == model::NodeBase::down) return true;
  return node.has(node_flag::drain | node_flag::fail) && node.jobs.empty() && node.completing_jobs.empty();
}

bool has_open_event(const Node& node) {
  return out_of_use(node) || node.base == model::NodeBase::future ||
         (node.power.managed && node.has(node_flag::powered_down));
}

/// Whether the open event of a node is replaced. As in Slurm, it outlasts the end of a reboot.
bool starts_new_event(const Node& before, const Node& now) {
  const auto becomes = [&](model::NodeBase base) { return before.base != base && now.base == base; };
  if (before.has(node_flag::reboot_issued) && before.boot_time != now.boot_time) return false;
  constexpr std::uint32_t kRecorded = node_flag::drain | node_flag::fail | node_flag::powered_down |
                                      node_flag::reboot_requested | node_flag::reboot_issued;
  return ((before.flags ^ now.flags) & kRecorded) != 0 || before.reason != now.reason ||
         becomes(model::NodeBase::down) || becomes(model::NodeBase::future);
}

std::string event_reason(const ClusterState& state, const Node& before, const Node& now) {
  if (now.base == model::NodeBase::future && before.base != now.base) return "Set to State=FUTURE";
  if (!before.has(node_flag::powering_down) || !now.has(node_flag::powered_down)) return now.reason;
  const bool is_early = state.now - before.power.since <= power_times(state, before).suspend;
  return is_early ? "Powered down after resume" : "Powered down after SuspendTimeout";
}

/// The leader is about to act on a request, so this state needs no event of its own.
bool is_transient(const Node& node) {
  if (node.has(node_flag::powered_down))
    return node.has(node_flag::power_up | node_flag::power_down) && !out_of_use(node);
  return node.has(node_flag::reboot_requested) && !node.has(node_flag::no_respond) && out_of_use(node);
}

/// An event stays open while its node is powering down.
void report_node_event(ClusterState& state, const Node& before, const std::shared_ptr<const Node>& now) {
  const bool was_powering_down = before.has(node_flag::powering_down);
  if (now->has(node_flag::powering_down) && !(was_powering_down && out_of_use(*now))) return;
  if (!was_powering_down && is_transient(*now)) return;
  if (has_open_event(*now)) {
    if (has_open_event(before) && !starts_new_event(before, *now)) return;
    auto recorded = std::make_shared<Node>(*now);
    recorded->reason = event_reason(state, before, *now);
    return add(state, {.kind = Kind::node_down, .node = std::move(recorded)});
  }
  const bool appears = before.base == model::NodeBase::unknown && !state.migration.beside_slurm();
  if ((has_open_event(before) || was_powering_down || appears) && now->base != model::NodeBase::unknown)
    add(state, {.kind = Kind::node_up, .node = now});
}

/// What is set while the node is out of use is reported when it returns.
bool has_new_instance(const Node& before, const Node& now) {
  const auto is_off = [](const Node& node) { return out_of_use(node) || node.has(node_flag::powered_down); };
  if (is_off(now)) return false;
  if (is_off(before)) return !now.instance_id.empty() || !now.instance_type.empty() || !now.extra.empty();
  return before.instance_id != now.instance_id || before.instance_type != now.instance_type ||
         before.extra != now.extra;
}

}  // namespace

bool reporting(const ClusterState& state) { return state.settings.accounting; }

void quietly(ClusterState& state, const std::function<void()>& change) {
  const bool accounting = std::exchange(state.settings.accounting, false);
  auto triggers = std::exchange(state.triggers, {});
  auto events = std::exchange(state.events, {});
  change();
  state.settings.accounting = accounting;
  state.triggers = std::move(triggers);
  state.events = std::move(events);
}

void note_for_report(ClusterState& state, const Job* before, Job& now) {
  // With another size it goes on in another record, but keeps its SLUID.
  if (state.follows(Rule::migrates) && before && now.resize_time && before->resize_time != now.resize_time)
    now.db_index = state.last_sluid = next_sluid(state.last_sluid, state.settings.cluster_name, state.now);
  if (!reporting(state) && !logs_completions(state)) return;
  if (before && before->restart_count != now.restart_count) {
    now.waited_for = JobReason::none;
    now.batch_step = now.extern_step = false;
    now.extern_usage.reset();
    now.steps_energy_j = 0;
  }
  if (waits(now) && now.reason != JobReason::none && now.reason != JobReason::priority &&
      now.reason != JobReason::resources)
    now.waited_for = now.reason;
  if (!reporting(state) || !begun(now) || (before && (begun(*before) || before->state.suspended()))) return;
  now.batch_step = now.request->batch && (!now.het || now.het->offset == 0);
  now.extern_step = state.settings.extern_step;
}

void report_job(ClusterState& state, const Job* before, const std::shared_ptr<const Job>& now) {
  if (before && logs_completions(state) && !now->state.has(job_flag::revoked)) note_completion(state, *before, *now);
  if (!reporting(state) || (before && keeps_reservation_in_record(state, *before, *now))) return;
  if (before && before->restart_count != now->restart_count) {
    if (!before->state.has(job_flag::requeue)) {
      Job again = *before;
      again.state.flags |= job_flag::requeue;
      if (again.state.completing()) again.state.flags &= ~job_flag::revoked;  // RequeueExit, after a run on a sibling
      add(state, {.kind = Kind::job_end, .job = std::make_shared<const Job>(std::move(again))});
    }
    add_start(state, before, now);
    return;
  }
  const bool started = before && before->state.pending() && (now->state.running() || now->state.suspended());
  const bool goes_on = !over(*now) && !now->state.completing();
  if (before && now->resize_time && before->resize_time != now->resize_time)
    add_resized(state, *before, now);
  else if (!before || started ||
           (goes_on && (differ(*before, *now) || is_deferred(state, *before) != is_deferred(state, *now))))
    add_start(state, before, now);
  if (now->extern_step && !(before && before->extern_step))
    add(state, {.kind = Kind::step_start, .job = now, .step = own_step(*now, kExternStep)});
  if (now->batch_step && !(before && before->batch_step))
    add(state, {.kind = Kind::step_start, .job = now, .step = own_step(*now, kBatchStep)});
  if (!before) return;
  const bool suspended = now->state.suspended(), was_suspended = before->state.suspended();
  if (suspended != was_suspended) add(state, {.kind = Kind::job_suspend, .time = now->suspend_time, .job = now});
  // Only a start record has the reason for which an array's tasks were pending.
  if (state.follows(Rule::reports_task_reasons) && now->array && waits(*before) && now->state.ended() &&
      before->waited_for != JobReason::none)
    add_start(state, before, std::make_shared<const Job>(*before));
  if (state.follows(Rule::eligible_after_dependencies) && waits(*before) && now->state.ended()) {
    add_eligible_at_end(state, *before);
    add_eligible_earlier(state, *before);
  }
  // A step that ran out of memory can be reported after the script that it made fail.
  const bool has_new_cause =
      state.follows(Rule::names_causes) && recovery::named_cause(*before) != recovery::named_cause(*now);
  if (over(*now) && (!over(*before) || ends_differ(*before, *now) || has_new_cause))
    add(state, {.kind = Kind::job_end, .time = now->end_time, .job = now});
}

void report_adopted(ClusterState& state, JobId id) {
  const auto job = state.jobs.get(id.v);
  add_start(state, nullptr, job);
  if (over(*job)) add(state, {.kind = Kind::job_end, .time = job->end_time, .job = job});
}

void report_again(ClusterState& state) {
  apply_to(state, ReportAll{});
  PersistentMap<Job>(state.jobs).for_each([&](std::uint64_t, const auto& job) {
    if (job->state.finished()) report_adopted(state, job->id);
    if (job->extern_step) add(state, {.kind = Kind::step_start, .job = job, .step = own_step(*job, kExternStep)});
    if (job->batch_step) add(state, {.kind = Kind::step_start, .job = job, .step = own_step(*job, kBatchStep)});
    return true;
  });
}

void report_unsent(ClusterState& state, const std::string& message, std::uint16_t version) {
  add(state, {.kind = Kind::unsent, .message = message, .version = version});
}

void report_step(ClusterState& state, Kind kind, const std::shared_ptr<const Step>& step) {
  if (!reporting(state) || !step->running()) return;
  const bool has_ended = kind == Kind::step_end && step->placement && step->ended.size() == step->placement->shares.size();
  add(state, {.kind = kind, .time = has_ended ? step->end_time : TimeS{}, .job = state.jobs.get(step->job.v), .step = step});
}

void report_batch_end(ClusterState& state, JobId id, std::uint32_t wait_status,
                      std::shared_ptr<const model::StepUsage> usage, TimeS ended_at) {
  if (state.job(id)->batch_step) end_own_step(state, id, kBatchStep, wait_status, std::move(usage), ended_at);
}

void report_leftover_steps(ClusterState& state, JobId id) {
  report_batch_end(state, id, kNoVal32, nullptr);
  const Job& job = *state.job(id);
  // The end of a job that has exited may have been reported late.
  const bool has_exited = job.outcome == model::Outcome::success || job.outcome == model::Outcome::error;
  const TimeS end = has_exited && state.follows(Rule::keeps_real_end_times) ? job.end_time : TimeS{};
  if (job.extern_step) end_own_step(state, id, kExternStep, job.extern_usage ? 0 : kNoVal32, job.extern_usage, end);
}

void report_node(ClusterState& state, const Node& before, const std::shared_ptr<const Node>& now) {
  if (!reporting(state)) return;
  if (now->removed && state.follows(Rule::ends_events_of_removed_nodes)) {
    // It has left the cluster, so it must not count as down. An event that this command began is taken back.
    const Report* last = state.reports.find(state.next_report - 1);
    if (last && last->sequence == state.sequence && last->kind == Kind::node_down && last->node->id == now->id)
      state.reports.erase(last->number);
    if (!before.removed && has_open_event(before)) add(state, {.kind = Kind::node_up, .node = now});
    return;
  }
  const bool out = out_of_use(*now), was_out = out_of_use(before);
  const bool appears = before.base == model::NodeBase::unknown && !state.migration.beside_slurm();
  if (state.follows(Rule::reports_planned_down)) {
    report_node_event(state, before, now);
  } else if (out && (!was_out || before.reason != now->reason || before.base != now->base)) {
    add(state, {.kind = Kind::node_down, .node = now});
  } else if (!out && (was_out || appears) && now->base != model::NodeBase::unknown) {
    add(state, {.kind = Kind::node_up, .node = now});
  }
  if (state.follows(Rule::has_current_limits) && has_new_instance(before, *now))
    add(state, {.kind = Kind::node_instance, .node = now});
}

void report_reservation(ClusterState& state, Kind kind, const std::shared_ptr<const model::Reservation>& reservation,
                        TimeS start_before) {
  if (!reporting(state) || reservation->has(model::resv_flag::time_float)) return;
  add(state, {.kind = kind, .reservation = reservation, .start_before = start_before});
}

void begin_reporting(ClusterState& state) {
  if (state.jobs.empty())
    add(state, {.kind = Kind::flush_jobs});
  else
    apply_to(state, ReportAll{});
}

Reply apply_to(ClusterState& state, const ForgetReports& command) {
  if (state.database.identity != 0)
    state.database.position = std::max(state.database.position, command.database_position);
  std::vector<std::uint64_t> told;
  state.reports.for_each([&](std::uint64_t number, const auto&) {
    if (number > command.up_to) return false;
    told.push_back(number);
    return true;
  });
  for (std::uint64_t number : told) {
    if (state.reports.find(number)->about_step()) --state.step_reports;
    state.reports.erase(number);
  }
  return {};
}

Reply apply_to(ClusterState& state, const ReportAll& command) {
  if (!reporting(state)) return {};
  std::vector<std::shared_ptr<const Node>> nodes;
  state.nodes.for_each([&](std::uint64_t, const auto& node) {
    const bool out = node->base == model::NodeBase::down || node->has(node_flag::drain | node_flag::fail) ||
                     (state.follows(Rule::reports_cloud_nodes_again) && out_of_use(*node)) ||
                     (state.follows(Rule::reports_planned_down) && has_open_event(*node));
    if (!node->removed && out) nodes.push_back(node);
    return true;
  });
  if (!command.nodes_only) {
    std::vector<std::shared_ptr<const Job>> jobs;
    state.jobs.for_each([&](std::uint64_t, const auto& job) {
      if (!job->state.finished()) jobs.push_back(job);
      return true;
    });
    for (const auto& job : jobs) {
      add_start(state, nullptr, job);
      if (job->state.suspended()) add(state, {.kind = Kind::job_suspend, .time = job->suspend_time, .job = job});
      std::vector<std::shared_ptr<const Step>> steps;
      state.for_steps_of(job->id, [&](const auto& step) { steps.push_back(step); });
      for (const auto& step : steps) report_step(state, Kind::step_start, step);
    }
    // One that began under slurmctld may have several rows; opened again, the first would show its jobs twice.
    for (const auto& reservation : state.reservations)
      if (reservation->start > state.migration.since) report_reservation(state, Kind::reservation_new, reservation);
  }
  for (const auto& node : nodes) add(state, {.kind = Kind::node_down, .node = node});
  return {};
}

}  // namespace flurm::state
