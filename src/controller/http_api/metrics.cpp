// http_api/metrics.cpp — the page that Prometheus scrapes. docs/reference/metrics.md lists its metrics (tested).
#include <iterator>

#include "acct/limit_reason.hpp"
#include "conf/lines.hpp"
#include "http_api/monitoring.hpp"
#include "io/clock.hpp"
#include "model/waiting_users.hpp"
#include "recovery/node_policy.hpp"

namespace flurm::api {
namespace {

class Exposition {
 public:
  explicit Exposition(MetricsFormat format) : is_open_(format == MetricsFormat::open_metrics) {}

  Exposition& gauge(std::string_view name, std::string_view help) { return family(name, name, "gauge", help); }
  Exposition& histogram(std::string_view name, std::string_view help) { return family(name, name, "histogram", help); }
  /// OpenMetrics knows a counter only by the ending _total, which some names that sites rely on lack.
  Exposition& counter(std::string_view name, std::string_view help) {
    constexpr std::string_view kEnding = "_total";
    if (!is_open_) return family(name, name, "counter", help);
    if (!name.ends_with(kEnding)) return family(name, name, "unknown", help);
    return family(name, name.substr(0, name.size() - kEnding.size()), "counter", help);
  }

  /// Of the family that was named last.
  template <class Number>
  Exposition& value(Number number, const std::string& labels = {}, std::string_view ending = {}) {
    fmt::format_to(std::back_inserter(text_), "flurm_{}{}{} {}\n", name_, ending,
                   labels.empty() ? "" : "{" + labels + "}", number);
    return *this;
  }
  /// `per_unit`: so many of what was counted make one of the metric's unit.
  void buckets(const Histogram& all, double per_unit, const std::string& labels = {}) {
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < all.counts.size(); ++i) {
      std::string bound = i < Histogram::kBounds.size()
                              ? fmt::to_string(static_cast<double>(Histogram::kBounds[i]) / per_unit)
                              : "+Inf";
      if (bound.find_first_not_of("0123456789") == bound.npos) bound += ".0";
      value(count += all.counts[i], fmt::format("{}{}le=\"{}\"", labels, labels.empty() ? "" : ",", bound), "_bucket");
    }
    value(static_cast<double>(all.sum) / per_unit, labels, "_sum").value(count, labels, "_count");
  }
  std::string text() && { return std::move(text_) + (is_open_ ? "# EOF\n" : ""); }

 private:
  Exposition& family(std::string_view name, std::string_view family, std::string_view type, std::string_view help) {
    name_ = name;
    fmt::format_to(std::back_inserter(text_), "# HELP flurm_{0} {1}\n# TYPE flurm_{0} {2}\n", family, help, type);
    return *this;
  }

  bool is_open_;
  std::string text_, name_;
};

/// Without control characters, JSON's escapes are those of labels.
std::string label(std::string_view name, std::string_view value) {
  return fmt::format("{}={}", name, json_text(printable(value)));
}

void add_jobs(Exposition& out, const Observed& now) {
  using enum model::JobBase;
  const state::Totals& totals = now.state.totals;
  const auto ended = [&](model::JobBase base) { return totals.ended[static_cast<std::size_t>(base)]; };
  out.counter("jobs_total", "Jobs submitted").value(totals.submitted);
  out.counter("jobs_started_total", "Job starts").value(totals.started);
  out.counter("jobs_completed", "Jobs that completed successfully").value(ended(complete));
  out.counter("jobs_failed", "Jobs that ended unsuccessfully, excluding cancelled and preempted jobs")
      .value(ended(failed) + ended(timeout) + ended(node_fail) + ended(boot_fail) + ended(deadline) + ended(oom));
  out.counter("jobs_ended_total", "Finished jobs, by final state");
  for (const model::JobBase base :
       {complete, cancelled, failed, timeout, node_fail, preempted, boot_fail, deadline, oom})
    out.value(ended(base), label("state", conf::lower(model::job_state_name({base, 0}))));
  out.gauge("jobs_running", "Running jobs").value(now.census.running);
  out.gauge("jobs_pending", "Pending jobs").value(now.census.pending);
  out.gauge("jobs_waiting", "Pending jobs, by reason");
  std::map<std::string, std::int64_t> reasons;
  for (const auto& [reason, count] : now.census.reasons) reasons[acct::reason_name(reason)] += count;
  for (const auto& [reason, count] : reasons) out.value(count, label("reason", reason));
  out.gauge("draining", "1 while job submission is disabled by flurm drain").value(int{now.state.drain.on});
  if (!now.viewer.may(Action::view_partitions)) return;
  out.gauge("partition_jobs", "Jobs that have not finished, by partition and state");
  for (const auto& [key, count] : now.census.jobs)
    out.value(count, label("partition", key.first) + "," + label("state", conf::lower(key.second)));
  out.gauge("partition_idle_allocated_gpus", "GPUs that are allocated to a job that does not use them");
  for (const auto& [partition, count] : now.process.idle_gpus) out.value(count, label("partition", partition));
  out.histogram("job_wait_seconds", "Time from job eligibility to job start");
  for (const auto& each : totals.times) out.buckets(each->waited_s, 1, label("partition", each->partition));
  out.histogram("job_run_seconds", "Job run time");
  for (const auto& each : totals.times) out.buckets(each->ran_s, 1, label("partition", each->partition));
}

void add_nodes(Exposition& out, const Census& census) {
  out.gauge("nodes_total", "Nodes, excluding those in state FUTURE").value(census.all_nodes);
  out.gauge("nodes_idle", "Nodes in service without a job").value(census.nodes_in("idle"));
  out.gauge("nodes_allocated", "Nodes with jobs").value(census.nodes_with_jobs);
  out.gauge("nodes_down", "Nodes that are down or not responding").value(census.nodes_in("down"));
  out.gauge("nodes_not_responding", "Nodes that do not respond").value(census.silent_nodes);
  out.gauge("nodes_in_state", "Nodes by state");
  for (const std::string_view state : kNodeStates) out.value(census.nodes_in(state), label("state", state));
  const auto by_state = [&](const char* name, const char* help, std::int64_t Load::* what, std::int64_t factor) {
    out.gauge(name, help)
        .value(census.allocated.*what * factor, label("state", "allocated"))
        .value(census.idle.*what * factor, label("state", "idle"))
        .value(census.unavailable.*what * factor, label("state", "unavailable"));
  };
  by_state("cpus", "CPUs by state", &Load::cpus, 1);
  by_state("memory_bytes", "Node memory by state", &Load::memory_mib, 1 << 20);
  by_state("gpus", "GPUs by state", &Load::gpus, 1);
}

/// One value for each of `first` to `last`, which index `counts`.
template <class Enum>
void add_counts(Exposition& out, const std::vector<std::uint64_t>& counts, std::string_view name, Enum first, Enum last,
                std::string_view (*word)(Enum)) {
  for (std::size_t i = std::to_underlying(first); i <= std::to_underlying(last); ++i)
    out.value(i < counts.size() ? counts[i] : 0, label(name, word(static_cast<Enum>(i))));
}

void add_reliability(Exposition& out, const Observed& now) {
  using Event = model::NodeHealth::Event::Kind;
  const state::Totals& totals = now.state.totals;
  out.counter("job_runs_ended_total", "Runs of jobs that have ended, by outcome, also if the job was requeued");
  add_counts(out, totals.runs, "outcome", model::Outcome::success, model::Outcome::idle_gpus, model::outcome_name);
  out.counter("job_retries_total", "Retries of failed runs").value(totals.retries);
  out.gauge("jobs_stalled", "Running jobs that have stalled").value(now.census.stalled);
  out.counter("node_health_events_total", "Suspects, quarantines, checks and other events of the nodes' health");
  add_counts(out, totals.node_events, "event", Event::suspect, Event::resume, model::event_name);
  std::size_t suspects = 0, failed_checks = 0, suspect_gpus = 0, drained_gpus = 0;
  now.state.nodes.for_each([&, time = io::now()](std::uint64_t, const auto& node) {
    if (node->removed || !node->health) return true;
    if (!node->health->check_failure.empty()) ++failed_checks;
    if (node->health->is_reported && !recovery::is_quarantined(*node) && !recovery::suspicion(*node, time).empty())
      ++suspects;
    for (const model::GpuHealth& gpu : node->health->gpus) {
      if (gpu.is_reported && recovery::is_suspect_gpu(*node, gpu, time)) ++suspect_gpus;
      if (gpu.stage == model::GpuHealth::Stage::drained) ++drained_gpus;
    }
    return true;
  });
  out.gauge("nodes_quarantined", "Nodes in quarantine").value(recovery::count_quarantined(now.state.nodes));
  out.gauge("nodes_suspect", "Nodes that were reported as suspects, and are not in quarantine").value(suspects);
  out.gauge("nodes_check_failed", "Nodes whose last check has failed").value(failed_checks);
  out.gauge("gpus_quarantined", "GPUs in quarantine").value(recovery::count_quarantined_gpus(now.state.nodes));
  out.gauge("gpus_suspect", "GPUs that were reported as suspects, and are in service").value(suspect_gpus);
  out.gauge("gpus_drained", "GPUs that an administrator has drained").value(drained_gpus);
  out.gauge("last_backup_time_seconds", "When the newest backup was written, as a Unix timestamp; 0 if there is none")
      .value(totals.last_backup.v);
}

void add_siblings(Exposition& out, const fed::Federation& federation) {
  const auto name = [&](model::ClusterId id) { return label("sibling", federation.names(model::cluster_bit(id))); };
  out.gauge("federation_sibling_reachable", "1 if this sibling cluster is reachable");
  for (const auto& [id, sibling] : federation.siblings) out.value(int{sibling.reachable}, name(id));
  out.gauge("federation_messages_queued", "Messages that this sibling cluster has not acknowledged");
  for (const auto& [id, sibling] : federation.siblings) out.value(sibling.outbox.size(), name(id));
}

void add_migration(Exposition& out, const ProcessFacts::Migration& migration) {
  out.gauge("migration_mode", "1 for the current migration mode").value(1, label("mode", migration.mode));
  out.gauge("migration_differences", "Differences between slurmctld's state and FLURM's copy of it")
      .value(migration.differences);
  out.counter("migration_forwarded_total", "Requests forwarded to slurmctld").value(migration.forwarded);
}

void add_log(Exposition& out, const ProcessFacts& process) {
  out.gauge("consensus_term", "Current Raft term").value(process.term);
  out.counter("consensus_commits", "Committed Raft log entries").value(process.applied);
  out.gauge("consensus_is_leader", "1 if this controller is the leader").value(int{process.leads});
  out.gauge("controllers", "Controllers in the cluster").value(process.controllers);
  out.gauge("controllers_unreached", "Controllers unreachable from this one").value(process.unreached.size());
  out.histogram("commit_seconds", "Latency from proposal to commit by a quorum, on the leader")
      .buckets(process.commit_us, 1e6);
  out.histogram("disk_write_seconds", "Latency of synchronous Raft log writes").buckets(process.write_us, 1e6);
  const Footprint bytes = footprint(process);
  out.gauge("log_bytes", "Size of the Raft log files").value(bytes.log);
  out.gauge("snapshot_bytes", "Size of the snapshot files").value(bytes.snapshots);
  out.gauge("disk_free_bytes", "Free disk space in the data directory").value(bytes.disk_free);
  out.gauge("resident_memory_bytes", "Resident memory of this controller").value(bytes.memory);
}

void add_service(Exposition& out, const Observed& now) {
  const ProcessFacts& process = now.process;
  out.gauge("controller_start_time_seconds", "Start time of this controller, as a Unix timestamp")
      .value(process.started.v, label("name", process.name) + "," + label("version", process.version));
  out.histogram("scheduler_cycle_ms", "Scheduling cycle time, on the leader").buckets(process.statistics.pass_us, 1e3);
  out.counter("protocol_requests", "Slurm RPC requests, by type");
  for (const auto& [type, each] : process.requests.by_type)
    if (wire::find_message(type)) out.value(each.count, label("type", wire::msg_type_name(type)));
  out.counter("requests_refused_total", "Rejected requests and connections, by cause")
      .value(process.requests.refused, label("cause", "invalid"))
      .value(process.requests.timed_out, label("cause", "slow"))
      .value(process.requests.evicted, label("cause", "crowded"))
      .value(process.http_refused, label("cause", "http"));
  out.gauge("health_problems", "Problems that flurm health lists").value(health_problems(now).size());
  out.gauge("users_waiting", "Users none of whose jobs can start")
      .value(model::waiting_users(now.state.barred_users, model::kUnknownUser).size(), label("cause", "name_service"))
      .value(model::waiting_users(now.state.barred_users, model::kFailingProlog).size(), label("cause", "prolog"));
  out.gauge("connections", "Open Slurm RPC connections").value(process.connections);
  out.gauge("page_viewers", "Open web UI event streams").value(process.viewers);
  out.gauge("effects_waiting", "Launches, signals, mail and other actions that are not yet confirmed")
      .value(now.state.effects.size());
  out.gauge("accounting_records_waiting", "Records queued for the accounting daemon").value(now.state.reports.size());
  out.gauge("accounting_disconnected", "1 on a leader that cannot reach the accounting daemon")
      .value(int{process.lacks_accounting});
  out.counter("accounting_records_dropped_total", "Step records dropped because the queue was full")
      .value(now.state.reports_dropped);
  out.counter("accounting_records_refused_total", "Accounting records permanently rejected by the database")
      .value(process.statistics.records_refused);
  out.counter("job_completion_records_lost_total", "Records that JobCompLoc rejected, or that exceeded its queue")
      .value(process.statistics.completions_lost);
}

}  // namespace

std::string metrics(const Observed& now, MetricsFormat format) {
  Exposition out(format);
  // One that still reads its log would tell numbers of the past, and counters would seem to fall.
  if (now.process.serves) {
    add_jobs(out, now);
    add_nodes(out, now.census);
    add_reliability(out, now);
    add_siblings(out, now.state.federation);
  }
  add_log(out, now.process);
  add_migration(out, now.process.migration);
  add_service(out, now);
  return std::move(out).text();
}

}  // namespace flurm::api
