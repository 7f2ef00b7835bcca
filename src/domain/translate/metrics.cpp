// translate/metrics.cpp — see the header. Source: slurm 26.05 src/slurmctld/statistics.c and
// src/plugins/metrics/openmetrics.
#include "translate/metrics.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "fmt/format.h"
#include "model/gres.hpp"
#include "translate/info.hpp"

namespace flurm::ctld {
namespace {

namespace job_flag = model::job_flag;
namespace node_flag = model::node_flag;
using model::Job;
using model::JobBase;
using model::JobReason;

/// Text in which each metric has its explanation once, before all its values.
class Metrics {
 public:
  void add(const std::string& name, std::string_view help, std::uint64_t value, std::string_view key = {},
           std::string_view label = {}) {
    std::string& text = texts_[name];
    if (text.empty()) text = fmt::format("# HELP slurm_{0} {1}\n# TYPE slurm_{0} gauge\n", name, help);
    if (key.empty())
      text += fmt::format("slurm_{} {}\n", name, value);
    else
      text += fmt::format("slurm_{}{{{}=\"{}\"}} {}\n", name, key, escaped(label), value);
  }
  std::string text() const {
    std::string all;
    for (const auto& [name, text] : texts_) all += text;
    return all;
  }

 private:
  /// Names of accounts and partitions are users' text.
  static std::string escaped(std::string_view label) {
    std::string out;
    for (const char c : label) {
      if (c == '\\' || c == '"') out += '\\';
      out += c == '\n' ? "\\n" : std::string(1, c);
    }
    return out;
  }

  std::map<std::string, std::string> texts_;
};

bool held(const Job& job) {
  return job.state.pending() && (job.reason == JobReason::held_admin || job.reason == JobReason::held_user);
}
template <JobBase base>
bool is(const Job& job) {
  return job.state.base == base;
}
template <std::uint32_t flag>
bool has(const Job& job) {
  return job.state.has(flag);
}
bool never(const Job&) { return false; }

struct JobCount {
  const char *name, *help;
  bool (*counts)(const Job& job);
};
constexpr JobCount kJobCounts[] = {
    {"bootfail", "Number of jobs in BootFail state", is<JobBase::boot_fail>},
    {"cancelled", "Number of jobs in Cancelled state", is<JobBase::cancelled>},
    {"completed", "Number of jobs in Completed state", is<JobBase::complete>},
    {"completing", "Number of jobs in Completing state", has<job_flag::completing>},
    {"configuring", "Number of jobs in Configuring state", has<job_flag::configuring>},
    {"deadline", "Number of jobs in Deadline state", is<JobBase::deadline>},
    {"expediting", "Number of jobs in Expediting state", has<job_flag::expediting>},
    {"failed", "Number of jobs in Failed state", is<JobBase::failed>},
    {"fed_requeued", "Number of jobs requeued in a federation", never},
    {"finished", "Number of finished jobs", [](const Job& job) { return job.state.ended(); }},
    {"hold", "Number of jobs in Hold state", held},
    {"node_failed", "Number of jobs in Node Failed state", is<JobBase::node_fail>},
    {"outofmemory", "Number of jobs in Out of Memory state", is<JobBase::oom>},
    {"pending", "Number of jobs in Pending state", [](const Job& job) { return job.state.pending(); }},
    {"powerup_node", "Number of jobs in PowerUp Node state", has<job_flag::power_up_node>},
    {"preempted", "Number of jobs in Preempted state", is<JobBase::preempted>},
    {"requeued", "Number of jobs in Requeued state", has<job_flag::requeue>},
    {"resizing", "Number of jobs in Resizing state", has<job_flag::resizing>},
    {"revoked", "Number of jobs in Revoked state", has<job_flag::revoked>},
    {"running", "Number of jobs in Running state", is<JobBase::running>},
    {"signaling", "Number of jobs being signaled", has<job_flag::signaling>},
    {"stageout", "Number of jobs in StageOut state", has<job_flag::stage_out>},
    {"started", "Number of started jobs", [](const Job& job) { return job.state.base > JobBase::pending; }},
    {"suspended", "Number of jobs in Suspended state", is<JobBase::suspended>},
    {"timeout", "Number of jobs in Timeout state", is<JobBase::timeout>},
};

/// Jobs that have something in common.
class JobTally {
 public:
  void add(const Job& job) {
    const std::uint32_t tasks = job.pending_count();
    jobs_ += tasks;
    for (std::size_t i = 0; i < counts_.size(); ++i)
      if (kJobCounts[i].counts(job)) counts_[i] += tasks;
    if (job.state.pending()) {
      wait_part_node_limit_ += job.reason == JobReason::part_node_limit;
      const std::uint32_t least = job.request->min_nodes, most = std::max(job.request->max_nodes, least);
      min_nodes_ = std::max(min_nodes_, least);
      max_nodes_ = std::max(max_nodes_, most);
      if (!held(job)) {
        min_nodes_not_held_ = std::max(min_nodes_not_held_, least);
        max_nodes_not_held_ = std::max(max_nodes_not_held_, most);
      }
    }
    if (!(job.state.running() || job.state.suspended()) || !job.allocation) return;
    for (const model::NodeShare& share : job.allocation->shares) {
      nodes_.insert(share.node);  // jobs share nodes, and each counts once
      cpus_ += share.cpus;
      memory_mib_ += share.memory_mib;
      for (const model::GresShare& gres : share.gres)
        if (gres.name == "gpu") gpus_ += gres.used_up();
    }
  }

  /// `prefix`: "" or "user_"; the label says whose jobs these are.
  void tell(Metrics& metrics, const std::string& prefix, std::string_view key = {}, std::string_view label = {}) const {
    const auto add = [&](const char* name, std::string_view help, std::uint64_t value) {
      metrics.add(prefix + "jobs" + name, help, value, key, label);
    };
    add("", "Total number of jobs", jobs_);
    for (std::size_t i = 0; i < counts_.size(); ++i)
      metrics.add(fmt::format("{}jobs_{}", prefix, kJobCounts[i].name), kJobCounts[i].help, counts_[i], key, label);
    add("_cpus_alloc", "Total number of Cpus allocated by jobs", cpus_);
    add("_gpus_alloc", "Total number of GPUs allocated by jobs", gpus_);
    add("_memory_alloc", "Total memory in MiB allocated by jobs", memory_mib_);
    add("_nodes_alloc", "Total number of nodes allocated by jobs", nodes_.size());
  }

  /// For those who start nodes when a partition needs them.
  void tell_needs(Metrics& metrics, std::string_view partition) const {
    const auto add = [&](const char* name, std::string_view help, std::uint64_t value) {
      metrics.add(fmt::format("partition_jobs_{}", name), help, value, "partition", partition);
    };
    add("max_job_nodes", "Largest maximum node count of pending jobs", max_nodes_);
    add("max_job_nodes_nohold", "Largest maximum node count of pending jobs that are not held", max_nodes_not_held_);
    add("min_job_nodes", "Largest minimum node count of pending jobs", min_nodes_);
    add("min_job_nodes_nohold", "Largest minimum node count of pending jobs that are not held", min_nodes_not_held_);
    add("wait_part_node_limit", "Jobs pending because of the partition's node limit", wait_part_node_limit_);
  }

 private:
  std::array<std::uint64_t, std::size(kJobCounts)> counts_{};
  std::uint64_t jobs_ = 0, cpus_ = 0, gpus_ = 0, memory_mib_ = 0, wait_part_node_limit_ = 0;
  std::uint32_t min_nodes_ = 0, max_nodes_ = 0, min_nodes_not_held_ = 0, max_nodes_not_held_ = 0;
  std::set<model::NodeId> nodes_;
};

/// A node as these pages show it.
struct NodeSample {
  wire::NodeInfo info;
  std::uint64_t gpus = 0, gpus_used = 0;

  std::uint32_t base() const { return info.node_state & 0xf; }
  bool has(std::uint32_t flag) const { return info.node_state & flag; }
  std::uint32_t usable_cpus() const { return info.cpus_efctv; }
  std::uint32_t idle_cpus() const { return usable_cpus() - std::min<std::uint32_t>(usable_cpus(), info.alloc_cpus); }
  std::uint64_t usable_memory() const {
    return info.real_memory - std::min<std::uint64_t>(info.real_memory, info.mem_spec_limit);
  }
  std::uint64_t free_memory() const { return info.free_mem == kNoVal64 ? 0 : info.free_mem; }
};

NodeSample sample(const state::ClusterState& state, const model::Node& node) {
  NodeSample out{.info = node_info(state, node)};
  for (const model::GresCount& each : model::parse_node_gres(out.info.gres))
    if (each.name == "gpu") out.gpus += each.count;
  for (const JobId id : node.jobs)
    if (const model::NodeShare* share = state.job(id)->allocation->share_on(node.id))
      for (const model::GresShare& each : share->gres)
        if (each.name == "gpu") out.gpus_used += each.used_up();
  return out;
}

/// Partly used: some of its CPUs are idle, and others are not.
bool mixed(const NodeSample& node) {
  return node.base() != static_cast<std::uint32_t>(model::NodeBase::down) &&
         node.base() != static_cast<std::uint32_t>(model::NodeBase::future) && node.info.alloc_cpus != 0 &&
         node.idle_cpus() != 0;
}
template <model::NodeBase base>
bool is_node(const NodeSample& node) {
  return node.base() == static_cast<std::uint32_t>(base) && !mixed(node);
}
template <std::uint32_t flag>
bool node_has(const NodeSample& node) {
  return node.has(flag);
}
bool busy(const NodeSample& node) { return node.info.alloc_cpus != 0 || node.has(node_flag::completing); }
bool draining(const NodeSample& node) { return node.has(node_flag::drain) && busy(node); }
bool drained(const NodeSample& node) { return node.has(node_flag::drain) && !busy(node); }
bool no_node(const NodeSample&) { return false; }

struct NodeCount {
  const char *name, *help;
  bool (*counts)(const NodeSample& node);
};
constexpr NodeCount kNodeCounts[] = {
    {"alloc", "Number of nodes in Allocated state", is_node<model::NodeBase::allocated>},
    {"blocked", "Number of nodes in Blocked state", no_node},
    {"completing", "Number of nodes with Completing flag", node_has<node_flag::completing>},
    {"cloud", "Number of Cloud nodes", node_has<node_flag::cloud>},
    {"down", "Number of nodes in Down state", is_node<model::NodeBase::down>},
    {"drain", "Number of nodes with Drain flag", drained},
    {"drained", "Number of drained nodes", drained},
    {"draining", "Number of nodes in draining condition (Drain state with active jobs)", draining},
    {"dyn_future", "Number of future dynamic nodes", node_has<node_flag::dynamic_future>},
    {"dyn_normal", "Number of dynamic nodes", node_has<node_flag::dynamic_norm>},
    {"fail", "Number of nodes with Fail flag", node_has<node_flag::fail>},
    {"future", "Number of nodes in Future state", is_node<model::NodeBase::future>},
    {"idle", "Number of nodes in Idle state", is_node<model::NodeBase::idle>},
    {"invalid_reg", "Number of nodes with Invalid Registration flag", node_has<node_flag::invalid_reg>},
    {"maint", "Number of nodes with Maintenance flag", node_has<node_flag::maint>},
    {"mixed", "Number of nodes in Mixed state", mixed},
    {"noresp", "Number of nodes with Not Responding flag", node_has<node_flag::no_respond>},
    {"planned", "Number of nodes with Planned flag", node_has<node_flag::planned>},
    {"power_down", "Number of nodes marked to be powered down", node_has<node_flag::power_down>},
    {"power_up", "Number of nodes marked to be powered up", node_has<node_flag::power_up>},
    {"powered_down", "Number of nodes powered down", node_has<node_flag::powered_down>},
    {"powering_down", "Number of nodes powering down", node_has<node_flag::powering_down>},
    {"powering_up", "Number of nodes powering up", node_has<node_flag::powering_up>},
    {"reboot_issued", "Number of nodes with Reboot Issued flag", node_has<node_flag::reboot_issued>},
    {"reboot_req", "Number of nodes with Reboot Requested flag", node_has<node_flag::reboot_requested>},
    {"resv", "Number of nodes with Reserved flag", node_has<node_flag::reserved>},
    {"unknown", "Number of nodes in Unknown state", is_node<model::NodeBase::unknown>},
};

/// All nodes that are shown, by number.
std::map<model::NodeId, NodeSample> samples(const state::ClusterState& state) {
  std::map<model::NodeId, NodeSample> out;
  for (model::NodeId id = 0; id < state.next_node_id; ++id)
    if (const model::Node* node = state.node(id); node && !node->removed) out.emplace(id, sample(state, *node));
  return out;
}

}  // namespace

std::string job_metrics(const state::ClusterState& state) {
  JobTally all;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    all.add(*job);
    return true;
  });
  Metrics metrics;
  all.tell(metrics, "");
  return metrics.text();
}

std::string node_metrics(const state::ClusterState& state) {
  constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
  Metrics metrics;
  const auto nodes = samples(state);
  for (const auto& each : nodes) {
    const NodeSample& node = each.second;
    const auto add = [&](const char* name, std::string_view help, std::uint64_t value) {
      metrics.add(fmt::format("node_{}", name), help, value, "node", node.info.name);
    };
    add("cpus", "Total number of cpus in the node", node.info.cpus);
    add("cpus_alloc", "Allocated cpus in the node", node.info.alloc_cpus);
    add("cpus_effective", "CPUs allocatable to jobs not reserved for system usage", node.usable_cpus());
    add("cpus_idle", "Idle cpus in the node", node.idle_cpus());
    add("gpus", "Total number of GPUs in the node", node.gpus);
    add("gpus_alloc", "Number of GPUs currently allocated by jobs on the node", node.gpus_used);
    add("memory_alloc_bytes", "Bytes allocated to jobs in the node", node.info.alloc_memory * kMiB);
    add("memory_effective_bytes", "Memory allocatable to jobs not reserved for system usage",
        node.usable_memory() * kMiB);
    add("memory_free_bytes", "Free memory in bytes of the node", node.free_memory() * kMiB);
    add("memory_bytes", "Total memory in bytes of the node", node.info.real_memory * kMiB);
  }
  metrics.add("nodes", "Total number of nodes", nodes.size());
  for (const NodeCount& count : kNodeCounts)
    metrics.add(fmt::format("nodes_{}", count.name), count.help,
                static_cast<std::uint64_t>(
                    std::ranges::count_if(nodes, [&](const auto& each) { return count.counts(each.second); })));
  return metrics.text();
}

std::string partition_metrics(const state::ClusterState& state) {
  std::map<std::string, JobTally> jobs;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (!job->state.finished()) jobs[job->partition.substr(0, job->partition.find(','))].add(*job);
    return true;
  });
  const auto nodes = samples(state);
  Metrics metrics;
  metrics.add("partitions", "Total number of partitions", state.partitions.size());
  for (const auto& partition : state.partitions) {
    const std::string& name = partition->name;
    const JobTally& tally = jobs[name];
    tally.tell(metrics, "partition_", "partition", name);
    tally.tell_needs(metrics, name);
    std::vector<const NodeSample*> own;
    for (const model::NodeId id : partition->nodes)
      if (const auto found = nodes.find(id); found != nodes.end()) own.push_back(&found->second);
    const auto add = [&](const std::string& what, std::string_view help, std::uint64_t value) {
      metrics.add("partition_" + what, help, value, "partition", name);
    };
    const auto sum = [&](auto value) {
      std::uint64_t total = 0;
      for (const NodeSample* node : own) total += value(*node);
      return total;
    };
    for (const NodeCount& count : kNodeCounts)
      add(fmt::format("nodes_{}", count.name), count.help,
          sum([&](const NodeSample& node) { return std::uint64_t{count.counts(node)}; }));
    add("nodes_cpus_alloc", "Number of allocated cpus", sum([](const NodeSample& n) { return n.info.alloc_cpus; }));
    add("nodes_cpus_efctv", "Number of effective CPUs on all nodes, excludes CoreSpec",
        sum([](const NodeSample& n) { return n.usable_cpus(); }));
    add("nodes_cpus_idle", "Number of idle CPUs on all nodes", sum([](const NodeSample& n) { return n.idle_cpus(); }));
    add("nodes_mem_alloc", "Amount of allocated memory of all nodes",
        sum([](const NodeSample& n) { return n.info.alloc_memory; }));
    add("nodes_mem_avail", "Amount of available memory of all nodes",
        sum([](const NodeSample& n) { return n.usable_memory(); }));
    add("nodes_mem_free", "Amount of free memory in all nodes",
        sum([](const NodeSample& n) { return n.free_memory(); }));
    add("nodes_mem_tot", "Total amount of memory of all nodes",
        sum([](const NodeSample& n) { return n.info.real_memory; }));
    add("cpus", "Partition total cpus", partition->total_cpus);
    add("gpus", "Partition total gpus", sum([](const NodeSample& n) { return n.gpus; }));
    add("nodes", "Partition total nodes", partition->total_nodes);
  }
  return metrics.text();
}

std::string user_metrics(const state::ClusterState& state, const std::function<std::string(std::uint32_t)>& user_name) {
  std::map<std::uint32_t, JobTally> users;
  std::map<std::string, JobTally> accounts;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    users[job->request->user_id].add(*job);
    accounts[job->request->account].add(*job);
    return true;
  });
  Metrics metrics;
  for (const auto& [uid, tally] : users) tally.tell(metrics, "user_", "username", user_name(uid));
  for (const auto& [account, tally] : accounts) tally.tell(metrics, "account_", "account", account);
  return metrics.text();
}

std::string scheduler_metrics(const wire::StatsResponse& s) {
  const auto mean = [](std::uint64_t sum, std::uint64_t count) { return count == 0 ? 0 : sum / count; };
  const struct {
    const char *name, *help;
    std::uint64_t value;
  } kRows[] = {
      {"agent_queue_size", "Outgoing RPC retry queue length", s.agent_queue_size},
      {"backfilled_het_jobs", "Heterogeneous components backfilled", s.bf_backfilled_het_jobs},
      {"backfilled_jobs", "Total backfilled jobs since reset", s.bf_backfilled_jobs},
      {"bf_cycle_cnt", "Backfill cycle count", s.bf_cycle_counter},
      {"bf_cycle_last", "Last backfill cycle time", s.bf_cycle_last},
      {"bf_cycle_max", "Max backfill cycle time", s.bf_cycle_max},
      {"bf_cycle_tot", "Sum of backfill cycle times", s.bf_cycle_sum},
      {"bf_depth_mean", "Mean backfill cycle depth", mean(s.bf_depth_sum, s.bf_cycle_counter)},
      {"bf_depth_tot", "Sum of backfill job depths", s.bf_depth_sum},
      {"bf_depth_try_tot", "Sum of backfill depth attempts", s.bf_depth_try_sum},
      {"bf_last_depth", "Last backfill depth", s.bf_last_depth},
      {"bf_last_depth_try", "Last backfill depth attempts", s.bf_last_depth_try},
      {"bf_mean_cycle", "Mean backfill cycle time", mean(s.bf_cycle_sum, s.bf_cycle_counter)},
      {"bf_mean_table_sz", "Mean backfill table size", mean(s.bf_table_size_sum, s.bf_cycle_counter)},
      {"bf_queue_len", "Backfill queue length", s.bf_queue_len},
      {"bf_queue_len_mean", "Mean backfill queue length", mean(s.bf_queue_len_sum, s.bf_cycle_counter)},
      {"bf_queue_len_tot", "Sum of backfill queue lengths", s.bf_queue_len_sum},
      {"bf_table_size", "Backfill table size", s.bf_table_size},
      {"bf_table_size_tot", "Sum of backfill table sizes", s.bf_table_size_sum},
      {"bf_try_depth_mean", "Mean depth attempts in backfill", mean(s.bf_depth_try_sum, s.bf_cycle_counter)},
      {"bf_when_last_cycle", "Timestamp of last backfill cycle", static_cast<std::uint64_t>(s.bf_when_last_cycle.v)},
      {"last_backfilled_jobs", "Backfilled jobs since last cycle", s.bf_last_backfilled_jobs},
      {"sched_mean_cycle", "Mean scheduling cycle time", mean(s.schedule_cycle_sum, s.schedule_cycle_counter)},
      {"sched_mean_depth_cycle", "Mean depth of scheduling cycles",
       mean(s.schedule_cycle_depth, s.schedule_cycle_counter)},
      {"sched_stats_timestamp", "Statistics snapshot timestamp", static_cast<std::uint64_t>(s.req_time.v)},
      {"schedule_cycle_cnt", "Scheduling cycle count", s.schedule_cycle_counter},
      {"schedule_cycle_depth", "Processed jobs depth total", s.schedule_cycle_depth},
      {"schedule_cycle_last", "Last scheduling cycle time", s.schedule_cycle_last},
      {"schedule_cycle_max", "Max scheduling cycle time", s.schedule_cycle_max},
      {"schedule_cycle_tot", "Sum of scheduling cycle times", s.schedule_cycle_sum},
      {"schedule_queue_len", "Jobs pending queue length", s.schedule_queue_len},
      {"sdiag_job_states_ts", "Job states timestamp", static_cast<std::uint64_t>(s.job_states_ts.v)},
      {"sdiag_jobs_canceled", "Jobs canceled since reset", s.jobs_canceled},
      {"sdiag_jobs_completed", "Jobs completed since reset", s.jobs_completed},
      {"sdiag_jobs_failed", "Jobs failed since reset", s.jobs_failed},
      {"sdiag_jobs_pending", "Jobs pending at timestamp", s.jobs_pending},
      {"sdiag_jobs_running", "Jobs running at timestamp", s.jobs_running},
      {"sdiag_jobs_started", "Jobs started since reset", s.jobs_started},
      {"sdiag_jobs_submitted", "Jobs submitted since reset", s.jobs_submitted},
      {"slurmdbd_queue_size", "Queued messages to SlurmDBD", s.dbd_agent_queue_size},
  };
  Metrics metrics;
  for (const auto& row : kRows) metrics.add(row.name, row.help, row.value);
  return metrics.text();
}

}  // namespace flurm::ctld
