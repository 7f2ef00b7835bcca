// simulator/testing/recorded_runs.hpp — for tests: the job table of an accounting daemon, made of the messages that the
// controller sends it.
#pragma once
#include <map>

#include "acct/job.hpp"
#include "state/cluster_state.hpp"
#include "translate/accounting_records.hpp"

namespace flurm::simulator::test {

/// A line of `sacct -D -X`.
struct RecordedJob {
  JobId job, array_job;
  std::uint32_t task = kNoVal32;
  std::uint32_t assoc = 0, qos = 0, state = 0, minutes = 0, het_job = 0;
  acct::TresCounts tres;
  TimeS submit, start, end, suspended_since;
  TimeS last_suspension;  ///< or resumption
  TimeS end_reported;     ///< `end` is earlier if the job was suspended
  std::int64_t suspended_s = 0;
  bool has_failed_node = false;  ///< in its NodeList. A cancellation during the requeue replaces the state NODE_FAIL.

  std::int64_t elapsed_s() const { return std::max<std::int64_t>(end - start - suspended_s, 0); }
  bool has_run() const { return start && end && !tres.empty(); }
};

class RecordedRuns {
 public:
  /// The key is the job's ID and its submit time.
  using Table = std::map<std::pair<JobId, TimeS>, RecordedJob>;

  Table& table() { return table_; }

  /// Returns the number of the last report, or 0 if there is none.
  std::uint64_t receive(const state::ClusterState& state) {
    const ctld::RecordContext context{.state = state, .tres = tres_, .nodes = nodes_};
    now_ = state.now;
    std::uint64_t last = 0;
    state.reports.for_each([&](std::uint64_t number, const auto& report) {
      using Kind = state::Report::Kind;
      if (report->kind == Kind::job_start) receive(ctld::job_start_record(*report, context));
      if (report->kind == Kind::job_suspend) receive(ctld::job_suspend_record(*report, context));
      if (report->kind == Kind::job_end) receive(ctld::job_end_record(*report, context));
      last = number;
      return true;
    });
    return last;
  }

 private:
  RecordedJob& row(const auto& message) {
    const JobId job{message.job_id};
    return table_.try_emplace({job, message.submit_time}, RecordedJob{.job = job, .submit = message.submit_time})
        .first->second;
  }
  void receive(const wire::DbdJobStart& message) {
    RecordedJob& job = row(message);
    job.assoc = message.assoc_id;
    job.qos = message.qos_id;
    job.state = message.job_state;
    job.het_job = message.het_job_id;
    job.array_job = JobId{message.array_job_id};
    job.task = message.array_job_id != 0 ? message.array_task_id : kNoVal32;
    job.minutes = message.timelimit;
    job.start = message.start_time;
    job.tres = acct::parse_tres(message.tres_alloc_str);
  }
  void receive(const wire::DbdJobSuspend& message) {
    RecordedJob& job = row(message);
    job.last_suspension = message.suspend_time;
    if (message.job_state == acct::job_suspended)
      job.suspended_since = message.suspend_time;
    else if (job.suspended_since)
      job.suspended_s += message.suspend_time - std::exchange(job.suspended_since, {});
  }
  void receive(const wire::DbdJobComplete& message) {
    RecordedJob& job = row(message);
    if (!job.end) job.end_reported = now_;
    job.end = message.end_time;
    job.has_failed_node = HostSet::of(message.nodes).index(message.failed_node).has_value();
    job.state = message.job_state;
    if (job.suspended_since) job.suspended_s += job.end - std::exchange(job.suspended_since, {});
  }

  ctld::TresIds tres_;
  HostSet nodes_;
  Table table_;
  TimeS now_;
};

}  // namespace flurm::simulator::test
