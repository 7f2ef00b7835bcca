// state/cluster/restore.cpp — see restore.hpp.
#include "state/cluster/restore.hpp"

#include <algorithm>
#include <set>
#include "acct/fields.hpp"
#include "codec/archive.hpp"
#include "state/accounting/budgets.hpp"
#include "state/accounting/reports.hpp"
#include "state/accounting/usage.hpp"
#include "state/cluster/federation.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/format.hpp"
#include "state/jobs/retries.hpp"
#include "state/rules.hpp"
#include "state/steps/steps.hpp"

namespace flurm::state {
namespace {

using model::Job;
using Outcome = RecordedRun::Outcome;

constexpr std::string_view kUnconfirmed = "restored from backup";
constexpr std::uint32_t kSkippedIdsMax = 1'000'000, kSkippedStepIds = 1'000;
constexpr std::uint64_t kSkippedRecordIds = 1'000'000;  // those of the lost audit records may have been exported

std::uint32_t without_origin(JobId id) { return id.v & ((1U << model::kLocalJobIdBits) - 1); }

std::uint32_t id_range(const ClusterState& state) {
  return std::max(state.settings.max_job_id, state.settings.first_job_id) - state.settings.first_job_id + 1;
}

/// Moves the job ID counter by `known` IDs, and by a margin for those that were issued without a trace.
void skip_job_ids(ClusterState& state, std::uint32_t known) {
  const std::uint32_t first = state.settings.first_job_id, margin = std::min(kSkippedIdsMax, id_range(state) / 8);
  state.next_job_id = first + (std::max(state.next_job_id, first) - first + known + margin) % id_range(state);
}

/// Beside slurmctld, the counter is Slurm's until FLURM has a range of its own.
void skip_unknown_job_ids(ClusterState& state) {
  if (!state.migration.beside_slurm() || state.migration.first_job_id != 0) skip_job_ids(state, 0);
}

void skip_past(ClusterState& state, JobId issued) {
  if (const auto lead = lead_over_counter(state, issued)) skip_job_ids(state, *lead + 1);
}

/// Its owner knows best whether it ran, and can release it.
void hold_restored(Job& job) {
  if (job.priority == 0 || job.cron) return;
  job.priority = 0;
  job.reason = model::JobReason::held_user;
  job.state_desc = std::string(kMayHaveRun);
  job.sched_nodes.clear();
  if (job.state.pending()) job.start_time = {};
}

std::size_t hold_pending_jobs(ClusterState& state) {
  std::size_t count = 0;
  PersistentMap<Job>(state.pending).for_each([&](std::uint64_t, const auto& job) {
    const bool is_siblings = job->runs_elsewhere() || (job->fed && model::origin_of(job->id) != state.federation.self);
    if (job->priority == 0 || job->cron || is_siblings) return true;
    edit_job(state, job->id, hold_restored);
    ++count;
    return true;
  });
  PersistentMap<Job>(state.active).for_each([&](std::uint64_t, const auto& job) {
    if (!is_undecided(*job) || job->priority == 0) return true;  // its retry may have run
    edit_job(state, job->id, hold_restored);
    ++count;
    return true;
  });
  return count;
}

/// These were executed moments after the backup, and would now happen a second time.
void drop_executed_effects(ClusterState& state) {
  PersistentMap<Effect>(state.effects).for_each([&](std::uint64_t id, const EffectPtr& each) {
    using namespace effect;
    if (each->is<LaunchBatch, Mail, SignalJob, effect::SignalStep, RebootNode, RunTrigger, LogCompletion,
                 RunReservationScripts, BudgetMail>())
      remove_effect(state, id);
    return true;
  });
}

void mark_running_jobs(ClusterState& state) {
  PersistentMap<Job>(state.active).for_each([&](std::uint64_t, const auto& job) {
    const bool is_later = state.follows(Rule::refines_restores) && job->start_time > state.restored.backup_time;
    if (job->state.completing() || is_later) return true;
    edit_job(state, job->id, [&](Job& changed) {
      if (!state.restored.reconciling) changed.next_step += kSkippedStepIds;  // nodes reject an ID that they have seen
      changed.state_desc = std::string(kUnconfirmed);
      changed.launched = changed.launched || changed.request->batch;
    });
    return true;
  });
}

/// Frees the nodes at once. One that still has processes of the job terminates them when it registers.
void end_without_cleaning(ClusterState& state, JobId id, model::JobState to, TimeS end) {
  const bool was_cleaning = state.job(id)->state.completing();
  // What it has used since the backup is charged from its accounting record.
  if (!was_cleaning && state.follows(Rule::refines_restores)) {
    count_rest(state, *state.job(id), state.restored.backup_time);
    take_back_usage(state, *state.job(id), state.restored.backup_time, state.usage_counted);
  }
  if (!was_cleaning) abandon_charges(state, id);
  const TimeS counted = state.usage_counted;
  if (state.follows(Rule::refines_restores))
    state.usage_counted = std::max(counted, end);  // so put_job() counts nothing
  edit_job(state, id, [&](Job& job) {
    job.state = {to.base, to.flags | model::job_flag::completing};
    job.end_time = end;
    job.exit_code = 0;  // or RequeueExit would apply again
    if (job.recovery && state.follows(Rule::refines_restores)) job.recovery->is_undecided = false;  // by the record
    job.sched_nodes.clear();
  });
  state.usage_counted = counted;
  if (!was_cleaning) begin_cleaning(state, id, Effect::End::terminate);
  for (const model::NodeId node : std::vector(state.job(id)->completing_nodes)) node_cleaned(state, id, node);
  controller_epilog_ended(state, id);
}

void end_as_recorded(ClusterState& state, JobId id, const RecordedRun& run) {
  const TimeS end = run.end ? run.end : state.now;
  end_without_cleaning(state, id, {run.outcome == Outcome::ended ? run.base : model::JobBase::cancelled, 0}, end);
  edit_job(state, id, [&](Job& job) {
    job.start_time = run.start ? run.start : end;
    job.exit_code = run.exit_code;
    job.reason = model::JobReason::none;
    job.state_desc.clear();
  });
}

/// A new submit time gives the job a new accounting record.
void begin_held_run(ClusterState& state, JobId id) {
  edit_job(state, id, hold_restored);
  end_without_cleaning(state, id, {model::JobBase::pending, model::job_flag::requeue}, state.restored.backup_time);
  edit_job(state, id, [&](Job& job) { job.submit_time = state.now + 1; });
}

void catch_up_steps(ClusterState& state, JobId id, const RecordedRun& run) {
  for (const std::uint32_t slot : run.ended_steps) finish_step(state, id, slot);
  if (run.next_step > state.job(id)->next_step) edit_job(state, id, [&](Job& job) { job.next_step = run.next_step; });
}

/// An array task that had no record of its own gets one, with the ID that it ran under. 0: there is no such job.
JobId record_of(ClusterState& state, const RecordedRun& run) {
  const Job* job = run.task == kNoVal32 ? state.job(run.job) : state.array_task(run.array_job, run.task);
  if (!job || job->submit_time > state.restored.backup_time + 1) return {};
  if (run.task == kNoVal32) return job->id;
  const std::uint32_t next = state.next_job_id;
  const bool is_free = !state.job(run.job);
  if (is_free) state.next_job_id = without_origin(run.job);
  const JobId id = split_task(state, job->id, run.task);
  if (is_free) state.next_job_id = next;
  return id;
}

/// Returns the job's ID if it has begun a new run, else 0.
JobId follow_record(ClusterState& state, const RecordedRun& run) {
  const JobId id = record_of(state, run);
  const Job* job = state.job(id);
  if (!job || job->state.finished()) return {};
  if (run.outcome == Outcome::continues) {
    catch_up_steps(state, id, run);
  } else if (job->cron || (run.outcome == Outcome::interrupted && job->request->batch)) {
    begin_held_run(state, id);
    return id;
  } else {
    end_as_recorded(state, id, run);
  }
  return {};
}

/// They would overwrite newer records.
void drop_outdated_reports(ClusterState& state, const std::vector<RecordedRun>& runs) {
  std::set<JobId> jobs;
  for (const RecordedRun& run : runs)
    if (run.outcome != Outcome::continues) jobs.insert(run.job);
  PersistentMap<Report>(state.reports).for_each([&](std::uint64_t number, const auto& report) {
    const Job* job = report->job.get();
    if (!job || !jobs.contains(job->id) || job->submit_time > state.restored.backup_time + 1) return true;
    if (report->about_step()) --state.step_reports;
    state.reports.erase(number);
    return true;
  });
}

/// Each controller restores by itself and must get the same state, so the record has the backup's time and no user.
void audit_restore(ClusterState& state) {
  state.audit_trail.next_id += kSkippedRecordIds;
  audit::append(state.audit_trail,
                {.origin = {.via = "restore", .privileged = true},
                 .action = "cluster.restore",
                 .items = {{audit::Kind::cluster, state.settings.cluster_name}},
                 .result = "success"},
                state.now);
}

/// Returns the number of job records that it held.
std::size_t keep_from_repeating(ClusterState& state) {
  std::size_t held = 0;
  quietly(state, [&] {
    held = hold_pending_jobs(state);
    drop_executed_effects(state);
    mark_running_jobs(state);
  });
  if (state.budgets)
    edit_budgets(state, [&](budget::Ledger& ledger) { ledger.set_lacks_charges(state.restored.reconciling); });
  settle_federation(state);
  return held;
}

}  // namespace

void go_on_from(ClusterState& state, TimeS time) {
  skip_unknown_job_ids(state);
  state.sign_ins = {};
  state.audit_trail.next_id += kSkippedRecordIds;
  state.restored = {.backup_time = time, .reconciling = state.settings.accounting};
  keep_from_repeating(state);
}

Result<std::size_t> prepare_restore(ClusterState& state, const RestoreOptions& options) {
  const std::uint32_t first = state.settings.first_job_id, last = state.settings.max_job_id;
  if (options.next_job_id != 0 && (options.next_job_id < first || options.next_job_id > last))
    return fail(Errc::einval, "--next-job-id must be between FirstJobId={} and MaxJobId={}", first, last);
  if (options.next_job_id != 0 && options.next_job_id < state.next_job_id &&
      state.next_job_id - options.next_job_id < id_range(state) / 2)  // much lower: IDs have wrapped around
    return fail(Errc::einval, "--next-job-id would reuse job IDs: the backup continues at {}", state.next_job_id);
  const TimeS backup_time = complete_until(state);
  if (options.next_job_id != 0)
    state.next_job_id = options.next_job_id;
  else
    skip_unknown_job_ids(state);
  apply_to(state, UseFormat{std::min(options.format, model::kSafeDefaults)});
  if (state.follows(Rule::has_identity)) state.lineage = {.origin = (state_hash(state) + (options.holds ? 2 : 0)) | 1};
  state.sign_ins = {};  // some may have ended since the backup
  audit_restore(state);
  state.restored = {.backup_time = backup_time, .reconciling = state.settings.accounting};
  return options.holds ? keep_from_repeating(state) : 0;
}

bool is_unconfirmed(const ClusterState& state, const Job& job) {
  return state.restored.backup_time && job.state_desc.str() == kUnconfirmed;
}

bool awaits_reconciliation(const ClusterState& state, const Job& job) {
  return state.restored.reconciling && state.settings.accounting && is_unconfirmed(state, job);
}

void note_running_step(ClusterState& state, const model::Node& node, JobId id, std::uint32_t slot) {
  const Job* job = state.job(id);
  if (!job) return skip_past(state, id);
  if (!job->allocation || job->start_time > state.restored.backup_time) return;
  if (slot < model::kFirstStepInLine && slot >= job->next_step && !job->het)
    edit_job(state, id, [&](Job& changed) { changed.next_step = slot + 1; });
  // Any other node may have a later run of the job.
  job = state.job(id);
  const bool is_its_node =
      job->request->batch ? job->batch_host == node.config.name : job->allocation->share_on(node.id) != nullptr;
  if (!is_its_node && state.follows(Rule::refines_restores)) return;
  for (const JobId each : components_of(state, id))
    if (is_unconfirmed(state, *state.job(each)))
      edit_job(state, each, [](Job& changed) { changed.state_desc.clear(); });
}

std::optional<std::uint32_t> lead_over_counter(const ClusterState& state, JobId id) {
  const std::uint32_t local = without_origin(id), first = state.settings.first_job_id, range = id_range(state);
  if (state.federation.job_id(local) != id || local < first || local - first >= range) return std::nullopt;
  if (state.migration.beside_slurm()) return std::nullopt;  // it may be Slurm's
  const std::uint32_t lead = (local + range - std::max(state.next_job_id, first)) % range;
  return lead < range / 2 ? std::optional(lead) : std::nullopt;
}

void fields(codec::Archive& ar, RecordedRun& run) {
  ar("outcome", run.outcome);
  ar("job", run.job);
  ar("array_job", run.array_job);
  ar("task", run.task);
  ar("base", run.base);
  ar("exit_code", run.exit_code);
  ar("next_step", run.next_step);
  ar("start", run.start);
  ar("end", run.end);
  ar("ended_steps", run.ended_steps);
}

void fields(codec::Archive& ar, RecordedUsage& recorded) {
  ar("id", recorded.id);
  ar("usage", recorded.usage);
}

void fields(codec::Archive& ar, ReconcileRestore& command) {
  LaterHistory history = ar.fills() || !command.history ? LaterHistory{} : *command.history;
  ar("runs", history.runs);
  ar("last_job", history.last_job);
  ar("completes", history.completes);
  ar("assoc_usage", history.assoc_usage, codec::since(model::kSafeDefaults));
  ar("qos_usage", history.qos_usage, codec::since(model::kSafeDefaults));
  ar("costs", history.costs, codec::since(model::kSafeDefaults));
  if (ar.fills()) command.history = std::make_shared<const LaterHistory>(std::move(history));
}

Reply apply_to(ClusterState& state, const ReconcileRestore& command) {
  if (!state.restored.reconciling) return {};
  const LaterHistory& history = *command.history;
  skip_past(state, history.last_job);
  drop_outdated_reports(state, history.runs);
  const std::uint64_t first_effect = state.next_effect_id;
  for (const RecordedRun& run : history.runs) {
    JobId restarted;
    quietly(state, [&] { restarted = follow_record(state, run); });
    if (restarted.v != 0) report_adopted(state, restarted);
  }
  for (std::uint64_t id = first_effect; id < state.next_effect_id; ++id) remove_effect(state, id);
  if (state.follows(Rule::refines_restores) && history.completes) {
    std::ignore = pass_usage(state, {});  // the sums have decayed already; the next Tick ends jobs over their limits
    for (const RecordedUsage& each : history.assoc_usage) add_usage(state.assoc_usage, each.id, each.usage);
    for (const RecordedUsage& each : history.qos_usage) add_usage(state.qos_usage, each.id, each.usage);
  }
  if (state.budgets && (history.completes || !history.costs.empty()))
    edit_budgets(state, [&](budget::Ledger& ledger) {
      for (const budget::PastCosts& each : history.costs) ledger.charge_past(each, state.now);
      ledger.set_lacks_charges(!history.completes);
    });
  state.restored.reconciling = !history.completes;
  return {};
}

}  // namespace flurm::state
