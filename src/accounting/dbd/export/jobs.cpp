// dbd/export/jobs.cpp — compares jobs with slurmdbd's rows, and sends what is missing or different.
#include <algorithm>
#include "base/slurm_releases.hpp"
#include "dbd/export/history.hpp"
#include "dbd/export/job_messages.hpp"
#include "dbd/ingest/records.hpp"
#include "fmt/format.h"

namespace flurm::dbd {
namespace {

constexpr std::size_t kJobsPerComparison = 1'000;

/// What slurmdbd has of one run.
struct TheirJob {
  acct::Job job;
  std::map<std::pair<std::uint32_t, std::uint32_t>, bool> step_has_ended;  ///< by step ID and component
  std::map<TimeS, TimeS> suspensions;

  /// Otherwise there is no row, or only one that reserves its number.
  bool is_recorded() const { return !job.name.empty(); }
};
using TheirJobs = std::map<std::pair<std::uint32_t, TimeS>, TheirJob>;  // by job ID and submit time

/// slurmdbd charges a suspension to the steps that are running, so these go in the order in which they happened.
using Timeline = std::multimap<TimeS, std::pair<wire::MsgType, std::string>>;

class JobExport {
 public:
  explicit JobExport(HistoryExport& to) : to_(to) {}

  Result<void> run() {
    if (!numbers_rows_) FLURM_TRY_VOID(reserve_row_numbers());
    Result<void> result;
    to_.source.jobs_in_parts({.clusters = {to_.cluster}}, kJobsPerComparison, [&](const std::vector<acct::Job>& jobs) {
      result = export_part(jobs);
      return result.has_value();
    });
    return result;
  }

 private:
  /// Before 24.11, slurmctld names a job by the row number that it got from flurmdbd, and no request can set that.
  Result<void> reserve_row_numbers() {
    FLURM_TRY_VOID(to_.daemon.commit());
    for (const acct::Job& job : to_.source.jobs({.clusters = {to_.cluster}, .unfinished_only = true}))
      to_.target.execute(
          fmt::format("INSERT IGNORE INTO `{}_job_table` (job_db_inx, id_job, time_submit) VALUES ({}, {}, {})",
                      to_.cluster, job.db_index, job.job_id, job.submit.v));
    return {};
  }

  TheirJobs read_their_jobs(std::uint32_t first_id, std::uint32_t last_id) const {
    TheirJobs jobs;
    std::map<std::uint64_t, TheirJob*> by_row;
    const std::string range = fmt::format("WHERE id_job BETWEEN {} AND {}", first_id, last_id);
    jobs_.each(range, {}, [&](const SlurmRow& row) {
      TheirJob& each = jobs[{row.small("id_job"), row.time("time_submit")}];
      read(row, each.job);
      by_row[each.job.db_index] = &each;
    });
    const std::string of_them =
        fmt::format("WHERE job_db_inx IN (SELECT job_db_inx FROM `{}_job_table` {})", to_.cluster, range);
    steps_.each(of_them, {}, [&](const SlurmRow& row) {
      if (TheirJob* job = by_row[row.number("job_db_inx")])
        job->step_has_ended[{row.small("id_step"), row.small("step_het_comp")}] = row.flag("time_end");
    });
    suspensions_.each(of_them, {}, [&](const SlurmRow& row) {
      if (TheirJob* job = by_row[row.number("job_db_inx")])
        job->suspensions[row.time("time_start")] = row.time("time_end");
    });
    return jobs;
  }

  Result<void> export_part(const std::vector<acct::Job>& jobs) {
    if (jobs.empty()) return {};
    TheirJobs theirs = read_their_jobs(jobs.front().job_id, jobs.back().job_id);
    for (const acct::Job& own : jobs) {
      const TheirJob& other = theirs[{own.job_id, own.submit}];
      if (other.job.end && !own.end) continue;
      const acct::Job job = translated(own, other);
      if (!other.is_recorded() || differs(job, other.job) || !timeline(job, own.db_index, other).empty())
        FLURM_TRY_VOID(to_.record("jobs", std::to_string(own.job_id), send_job(job, own.db_index, other)));
    }
    return to_.daemon.commit();
  }

  /// With slurmdbd's IDs. An ID whose record no longer exists stays.
  acct::Job translated(acct::Job job, const TheirJob& other) const {
    if (const std::uint32_t id = to_.books.their_assoc(job.cluster, job.assoc_id)) job.assoc_id = id;
    if (const std::uint32_t id = to_.books.their_qos(job.qos_id)) job.qos_id = id;
    if (other.is_recorded())
      job.db_index = other.job.db_index;
    else if (!numbers_rows_)
      job.db_index = 0;
    else if (job.sluid != 0)
      job.db_index = job.sluid;
    return job;
  }

  bool differs(const acct::Job& job, acct::Job other) const {
    // slurmdbd does not update these.
    other.priority = job.priority;
    other.req_cpus = job.req_cpus;
    if (numbers_rows_) other.derived_ec = std::min(other.derived_ec, job.derived_ec);
    return to_.books.differ(start_message(job), start_message(other)) ||
           (job.end && to_.books.differ(end_message(job), end_message(other)));
  }

  /// What slurmdbd lacks of the steps and suspensions.
  Timeline timeline(const acct::Job& job, std::uint64_t own_row, const TheirJob& other) const {
    using enum wire::MsgType;
    Timeline messages;
    const auto add = [&](TimeS time, wire::MsgType type, const auto& message) {
      messages.emplace(time, std::pair(type, codec::pack(message, to_.books.version)));
    };
    for (const acct::Step& step : to_.source.steps(own_row)) {
      const auto known = other.step_has_ended.find({step.step_id, step.het_comp});
      const bool is_new = known == other.step_has_ended.end();
      if (is_new) add(step.start, DBD_STEP_START, start_message(job, step));
      // A step that ends in the second of a resumption ends after it.
      if (step.end && (is_new || !known->second))
        add(std::max(step.start, step.end) + (step.suspended != 0 ? 1 : 0), DBD_STEP_COMPLETE, end_message(job, step));
    }
    if (job.suspended == 0) return messages;
    for (const acct::Suspension& each : to_.source.suspensions(own_row)) {
      const auto known = other.suspensions.find(each.start);
      const bool is_new = known == other.suspensions.end();
      if (is_new) add(each.start, DBD_JOB_SUSPEND, suspend_message(job, acct::job_suspended, each.start));
      if (each.end && (is_new || !known->second))
        add(each.end, DBD_JOB_SUSPEND, suspend_message(job, acct::job_running, each.end));
    }
    return messages;
  }

  Result<void> send_job(acct::Job job, std::uint64_t own_row, const TheirJob& other) {
    for (const auto time : {&acct::Job::eligible, &acct::Job::start, &acct::Job::end})
      if (job.*time != other.job.*time) FLURM_TRY_VOID(to_.invalidate_usage(job.*time));
    FLURM_TRY(job.db_index, send_start(job, other.is_recorded()));
    for (const auto& [time, message] : timeline(job, own_row, other))
      FLURM_TRY_VOID(to_.daemon.call(message.first, message.second));
    if (job.end) FLURM_TRY_VOID(to_.daemon.send(wire::MsgType::DBD_JOB_COMPLETE, end_message(job)));
    return {};
  }

  /// Returns the number of its row.
  Result<std::uint64_t> send_start(const acct::Job& job, bool is_recorded) {
    constexpr int kScript = 1, kEnvironment = 2;
    wire::DbdJobStart start = start_message(job);
    start.db_flags = is_recorded ? job.flags | kStartReceived : job.flags & ~kStartReceived;
    start.script_hash = job.script_hash;
    start.env_hash = job.env_hash;
    FLURM_TRY(const rpc::Response response, to_.daemon.send(wire::MsgType::DBD_JOB_START, start));
    if (!response.is<wire::DbdIdRc>())
      return fail(Errc::unexpected_msg, "slurmdbd did not return the row of job {}", job.job_id);
    const auto& row = response.as<wire::DbdIdRc>();
    wire::DbdJobHeavy texts{.env_hash = job.env_hash, .script_hash = job.script_hash};
    if (row.flags & wire::DbdIdRc::send_script) texts.script = to_.source.text(kScript, job.script_hash).value_or("");
    if (row.flags & wire::DbdIdRc::send_environment)
      texts.env = to_.source.text(kEnvironment, job.env_hash).value_or("");
    if (!texts.script.empty() || !texts.env.empty())
      FLURM_TRY_VOID(to_.daemon.send(wire::MsgType::DBD_JOB_HEAVY, texts));
    return numbers_rows_ ? job.db_index : row.db_index;
  }

  HistoryExport& to_;
  const bool numbers_rows_ = to_.books.version >= wire::v24_11;  // the sender does, with SLUIDs
  const SlurmTable jobs_ = to_.table("_job_table"), steps_ = to_.table("_step_table"),
                   suspensions_ = to_.table("_suspend_table");
};

}  // namespace

Result<void> export_jobs(HistoryExport& to) { return JobExport(to).run(); }

}  // namespace flurm::dbd
