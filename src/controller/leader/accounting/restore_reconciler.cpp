// leader/accounting/restore_reconciler.cpp — see restore_reconciler.hpp.
#include "leader/accounting/restore_reconciler.hpp"

#include <algorithm>
#include <csignal>
#include <map>
#include <set>
#include <span>
#include "acct/claim.hpp"
#include "acct/job.hpp"
#include "base/log.hpp"
#include "budget/past_runs.hpp"
#include "io/await.hpp"
#include "io/clock.hpp"
#include "state/accounting/usage.hpp"
#include "state/cluster/restore.hpp"
#include "translate/calendar.hpp"
#include "translate/step.hpp"
#include "wire/msg/dbd_messages.hpp"

namespace flurm::ctld {
namespace {

using JobRecords = std::vector<wire::JobRec>;
using BackupJobs = std::map<JobId, const model::Job*>;
using state::RecordedRun;

constexpr std::size_t kJobsPerQuery = 500, kRunsPerCommand = 5'000;
constexpr std::int64_t kQueryPeriodS = std::int64_t{24} * 3600;

template <class T>
std::span<T> take_front(std::span<T>& items, std::size_t most) {
  const std::span<T> front = items.first(std::min(most, items.size()));
  items = items.subspan(front.size());
  return front;
}

/// The jobs that were unfinished in the backup. One that has been requeued or purged since is found in its reports.
BackupJobs backup_jobs(const state::ClusterState& state) {
  const TimeS backup = state.restored.backup_time;
  BackupJobs jobs;
  const auto note = [&](const model::Job* job) {
    if (job && job->submit_time <= backup + 1) jobs[job->id] = job;
    return true;
  };
  state.reports.for_each([&](std::uint64_t, const auto& report) { return note(report->job.get()); });
  state.jobs.for_each([&](std::uint64_t, const auto& job) { return note(job.get()); });
  std::erase_if(jobs,
                [&](const auto& each) { return each.second->state.finished() && each.second->end_time <= backup; });
  return jobs;
}

RecordedRun::Outcome outcome_of(const wire::JobRec& record, const model::Job& job) {
  using enum RecordedRun::Outcome;
  if (record.end) return record.state >= acct::job_complete && record.state <= acct::job_oom ? ended : interrupted;
  const bool started_since = job.state.pending() && record.state != acct::job_pending;
  return started_since || record.submit != job.recorded_since() ? interrupted : continues;
}

RecordedRun recorded_run(const wire::JobRec& record, const model::Job& job) {
  RecordedRun run{.outcome = outcome_of(record, job),
                  .job = JobId{record.jobid},
                  .array_job = JobId{record.array_job_id},
                  .task = record.array_job_id != 0 ? record.array_task_id : kNoVal32,
                  .base = static_cast<model::JobBase>(record.state & acct::job_base_mask),
                  .exit_code = record.exitcode,
                  .start = record.end ? std::min(record.start, record.end) : record.start,  // NO_VAL if it never ran
                  .end = record.end};
  for (const wire::StepRec& step : record.steps) {
    const std::uint32_t number = step.step_id.step_id;
    if (number >= model::kFirstStepInLine || run.outcome != RecordedRun::Outcome::continues) continue;
    run.next_step = std::max(run.next_step, number + 1);
    if (step.end && number < job.next_step) run.ended_steps.push_back(slot_of(step.step_id));
  }
  return run;
}

std::vector<RecordedRun> latest_runs(const JobRecords& records, const BackupJobs& jobs) {
  std::map<std::uint32_t, const wire::JobRec*> latest;
  for (const wire::JobRec& record : records)
    if (const wire::JobRec*& known = latest[record.jobid]; !known || known->submit < record.submit) known = &record;
  std::vector<RecordedRun> runs;
  for (const auto& [id, record] : latest) {
    auto job = jobs.find(JobId{id});
    if (job == jobs.end()) job = jobs.find(JobId{record->array_job_id});
    // An older record is of an earlier run, or of another job from before the IDs wrapped around.
    if (job != jobs.end() && record->submit >= job->second->recorded_since() && record->state != acct::job_revoked_flag)
      runs.push_back(recorded_run(*record, *job->second));
  }
  std::ranges::stable_partition(runs, [](const RecordedRun& run) { return run.job != run.array_job; });
  return runs;
}

/// The IDs and submit times of the records that the controller will complete itself.
std::set<std::pair<JobId, TimeS>> live_records(const state::ClusterState& state) {
  std::set<std::pair<JobId, TimeS>> live;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (!job->state.finished()) live.emplace(job->id, job->recorded_since());
    return true;
  });
  state.reports.for_each([&](std::uint64_t, const auto& report) {
    if (report->job) live.emplace(report->job->id, report->job->recorded_since());
    return true;
  });
  return live;
}

std::vector<state::RecordedUsage> usage_list(const PersistentMap<acct::Usage>& sums) {
  std::vector<state::RecordedUsage> list;
  sums.for_each([&](std::uint64_t id, const auto& usage) {
    list.push_back({static_cast<std::uint32_t>(id), *usage});
    return true;
  });
  return list;
}

void add_past_run(budget::PastRuns& runs, const wire::JobRec& record) {
  runs.add({.demand = {.assoc = record.associd,
                       .qos = record.qosid,
                       .account = record.account,
                       .tres = acct::parse_tres(record.tres_alloc_str),
                       .seconds = record.elapsed},
            .user = record.user,
            .start = record.start,
            .is_refunded = (record.state & acct::job_base_mask) == acct::job_node_fail});
}

/// If a run ends while it is suspended, its record ends at the suspension. It is then not among those since the backup.
std::vector<budget::PastCosts> costs_of_suspended_runs(const state::ClusterState& state, const JobRecords& records) {
  if (!state.budgets) return {};
  budget::PastRuns runs(*state.budgets, *state.books, io::now());
  for (const wire::JobRec& record : records)
    if (const model::Job* job = state.job(JobId{record.jobid}); job && job->state.suspended() &&
                                                                record.submit == job->recorded_since() && record.end &&
                                                                record.end <= state.restored.backup_time)
      add_past_run(runs, record);
  return runs.sums();
}

class RestoreReconciler {
 public:
  RestoreReconciler(ControllerContext& context, AccountingLink& link) : context_(context), link_(link) {}

  io::Task<Result<void>> run() {
    FLURM_AWAIT_VOID(skip_issued_ids());
    FLURM_AWAIT_VOID(follow_records());
    FLURM_AWAIT_VOID(close_lost_records());
    FLURM_AWAIT(state::LaterHistory last, sum_up_usage());
    FLURM_AWAIT(last.costs, sum_up_costs());
    last.completes = true;
    FLURM_AWAIT_VOID(commit(std::move(last)));
    log(Level::info, "restore.reconciled", {{"ended", ended_}, {"lost", lost_}});
    co_return Result<void>();
  }

 private:
  io::Task<Result<void>> commit(state::LaterHistory history) {
    state::ReconcileRestore command{std::make_shared<const state::LaterHistory>(std::move(history))};
    FLURM_AWAIT(const state::Reply reply, context_.replica.propose(std::move(command)));
    co_return reply.code == Errc::success ? Result<void>() : fail(reply.code, "{}", reply.text);
  }

  io::Task<Result<JobRecords>> query(std::uint32_t flags, std::span<const JobId> ids = {}, TimeS since = {}) {
    constexpr std::uint32_t kAnyScheduler = 1;  // SLURMDB_JOB_FLAG_NOTSET
    wire::JobCond cond{.cluster_list = {context_.config->cluster_name},
                       .db_flags = kAnyScheduler,
                       .flags = flags | wire::JobCond::all_runs | wire::JobCond::no_truncation,
                       .usage_end = (since ? since : io::now()) + kQueryPeriodS,
                       .usage_start = since};
    for (const JobId id : ids) cond.step_list.emplace_back().step_id.job_id = id;
    FLURM_AWAIT(const rpc::Response response, link_.ask(wire::MsgType::DBD_GET_JOBS_COND, cond));
    if (response.is<wire::JobList>()) co_return response.as<wire::JobList>().list;
    const auto rc = accounting_rc(response);
    co_return fail(Errc::unexpected_msg, "cannot read the jobs recorded since the backup: {}",
                   rc ? rc->comment : rc.error().text);
  }

  /// A day at a time, which bounds the responses.
  io::Task<Result<void>> skip_issued_ids() {
    const auto state = context_.replica.snapshot();
    const TimeS backup = state->restored.backup_time;
    state::LaterHistory history;
    const auto note = [&](const JobRecords& records) {
      for (const wire::JobRec& record : records)
        if (std::max(record.submit, record.start) >= backup &&
            state::lead_over_counter(*state, JobId{record.jobid}) > state::lead_over_counter(*state, history.last_job))
          history.last_job = JobId{record.jobid};
    };
    for (TimeS day = backup; day <= io::now(); day = day + kQueryPeriodS) {
      FLURM_AWAIT(const JobRecords records, query(wire::JobCond::no_steps, {}, day));
      note(records);
    }
    FLURM_AWAIT(const JobRecords unfinished, query(wire::JobCond::runaway));  // held jobs are in no period
    note(unfinished);
    FLURM_AWAIT_VOID(commit(std::move(history)));
    co_return Result<void>();
  }

  io::Task<Result<void>> follow_records() {
    const auto state = context_.replica.snapshot();
    const BackupJobs jobs = backup_jobs(*state);
    std::vector<JobId> ids;
    for (const auto& each : jobs) ids.push_back(each.first);
    for (std::span<const JobId> rest = ids; !rest.empty();) {
      FLURM_AWAIT(const JobRecords records, query(wire::JobCond::no_default_period, take_front(rest, kJobsPerQuery)));
      const std::vector<RecordedRun> runs = latest_runs(records, jobs);
      ended_ += std::ranges::count(runs, RecordedRun::Outcome::ended, &RecordedRun::outcome);
      for (std::span<const RecordedRun> unsent = runs; !unsent.empty();) {
        const auto part = take_front(unsent, kRunsPerCommand);
        state::LaterHistory history{.runs = {part.begin(), part.end()}};
        if (unsent.empty()) history.costs = costs_of_suspended_runs(*state, records);
        FLURM_AWAIT_VOID(commit(std::move(history)));
      }
    }
    co_return Result<void>();
  }

  /// Runs that began after the backup would otherwise stay unfinished in accounting for ever.
  io::Task<Result<void>> close_lost_records() {
    const auto state = context_.replica.snapshot();
    const auto live = live_records(*state);
    const auto is_lost = [&](const wire::JobRec& record) {
      const JobId id{record.jobid};
      return !record.end && !live.contains({id, record.submit}) && !state::is_slurms(*state, id) &&
             std::max(record.submit, record.start) >= state->restored.backup_time;
    };
    FLURM_AWAIT(const JobRecords unfinished, query(wire::JobCond::runaway));
    std::vector<JobId> ids;
    for (const wire::JobRec& record : unfinished)
      if (is_lost(record)) ids.push_back(JobId{record.jobid});
    for (std::span<const JobId> rest = ids; !rest.empty();) {
      FLURM_AWAIT(const JobRecords records, query(wire::JobCond::no_default_period, take_front(rest, kJobsPerQuery)));
      for (const wire::JobRec& record : records) {
        if (!is_lost(record)) continue;
        FLURM_AWAIT_VOID(close_record(record));
      }
    }
    co_return Result<void>();
  }

  /// Visits each run that has ended after `since` once.
  io::Task<Result<void>> for_runs_since(TimeS since, TimeS now, std::function<void(const wire::JobRec&)> visit) {
    for (TimeS day = since; day <= now; day = day + kQueryPeriodS) {
      FLURM_AWAIT(const JobRecords records, query(wire::JobCond::no_steps, {}, day));
      for (const wire::JobRec& record : records)
        if (record.start && record.end > day && record.end <= day + kQueryPeriodS) visit(record);
    }
    co_return Result<void>();
  }

  io::Task<Result<std::vector<budget::PastCosts>>> sum_up_costs() {
    const auto state = context_.replica.snapshot();
    if (!state->budgets) co_return std::vector<budget::PastCosts>();
    budget::PastRuns runs(*state->budgets, *state->books, io::now());
    auto reading = for_runs_since(state->restored.backup_time, io::now(), [&](const wire::JobRec& record) {
      const model::Job* job = state->job(JobId{record.jobid});
      if (record.start > record.end || (job && acct::counts_as_running(*job) && job->start_time <= record.start))
        return;
      add_past_run(runs, record);
    });
    FLURM_AWAIT_VOID(std::move(reading));
    co_return runs.sums();
  }

  /// Of the runs that have ended since the backup. The state counts those that continue.
  io::Task<Result<state::LaterHistory>> sum_up_usage() {
    const auto state = context_.replica.snapshot();
    const TimeS now = io::now();
    const TimeS since =
        std::max(state->restored.backup_time, last_usage_reset(*context_.config, context_.boot_time, now, kLocalZone));
    state::UsageSums sums;
    if (!state->settings.multifactor) co_return state::LaterHistory();
    auto reading = for_runs_since(since, now, [&](const wire::JobRec& record) {
      state::count_past_run(*state,
                            {.assoc = record.associd,
                             .qos = record.qosid,
                             .partition = record.partition,
                             .tres = acct::parse_tres(record.tres_alloc_str),
                             .start = std::max(record.start, since),
                             .end = record.end},
                            now, sums);
    });
    FLURM_AWAIT_VOID(std::move(reading));
    co_return state::LaterHistory{.assoc_usage = usage_list(sums.assocs), .qos_usage = usage_list(sums.qos)};
  }

  io::Task<Result<void>> close_record(const wire::JobRec& job) {
    if ((job.state & acct::job_base_mask) == acct::job_suspended) {  // Only a resumption completes its suspended time.
      const wire::DbdJobSuspend resumption{.assoc_id = job.associd,
                                           .db_index = job.db_index,
                                           .job_id = job.jobid,
                                           .job_state = acct::job_running,
                                           .submit_time = job.submit,
                                           .suspend_time = io::now()};
      FLURM_AWAIT_VOID(link_.ask(wire::MsgType::DBD_JOB_SUSPEND, resumption));
    }
    for (const wire::StepRec& step : job.steps) {
      if (step.end) continue;
      const wire::DbdStepComplete end{.assoc_id = job.associd,
                                      .db_index = job.db_index,
                                      .end_time = io::now(),
                                      .exit_code = SIGKILL,
                                      .job_submit_time = job.submit,
                                      .req_uid = kInfinite32,
                                      .start_time = step.start,
                                      .state = acct::job_cancelled,
                                      .step_id = step.step_id};
      FLURM_AWAIT_VOID(link_.ask(wire::MsgType::DBD_STEP_COMPLETE, end));
    }
    const wire::DbdJobComplete end{.assoc_id = job.associd,
                                   .db_index = job.db_index,
                                   .derived_ec = kNoVal32,
                                   .end_time = io::now(),
                                   .job_id = job.jobid,
                                   .job_state = acct::job_cancelled,
                                   .req_uid = kInfinite32,
                                   .start_time = job.start,
                                   .submit_time = job.submit,
                                   .system_comment = "lost in a restore from backup"};
    FLURM_AWAIT_VOID(link_.ask(wire::MsgType::DBD_JOB_COMPLETE, end));
    log(Level::warn, "restore.job_lost", {{"job_id", job.jobid}, {"uid", job.uid}});
    ++lost_;
    co_return Result<void>();
  }

  ControllerContext& context_;
  AccountingLink& link_;
  std::int64_t ended_ = 0, lost_ = 0;
};

}  // namespace

io::Task<Result<void>> reconcile_restore(ControllerContext& context, AccountingLink& link) {
  RestoreReconciler reconciler(context, link);
  auto running = reconciler.run();
  co_return co_await running;
}

}  // namespace flurm::ctld
