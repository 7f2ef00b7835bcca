// conf/support.cpp — see support.hpp. The names of options are those of slurm.conf(5), 22.05 to 26.05.
#include "conf/support.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "conf/slurm_keys.hpp"

namespace flurm::conf {
namespace {

constexpr std::string_view kOfScheduler = "SchedulerParameters", kOfController = "SlurmctldParameters";
constexpr std::string_view kOfNode = "NodeName", kOfPartition = "PartitionName";

/// Names, with blanks between, that FLURM does not read. Without a reason they are missing.
struct Unread {
  std::string_view within, names, because;
};
constexpr Unread kUnread[] = {
    {"", "AccountingStorageUser", "only the accounting daemon logs in to the database"},
    {"", "CoreSpecPlugin PowerParameters PowerPlugin",
     "it applies to Cray XC systems, which Slurm no longer supports either"},
    {"", "HttpParserType UrlParserType", "FLURM parses HTTP without a plugin"},
    {"", "JobCredentialPrivateKey JobCredentialPublicCertificate", "MUNGE or slurm.key signs job credentials"},
    {"", "SlurmctldTimeout", "controllers elect a new leader after RaftElectionTimeout in flurm.conf"},

    {kOfScheduler, "batch_sched_delay bf_interval sched_interval sched_min_interval",
     "scheduling, including backfill, runs whenever the state changes"},
    {kOfScheduler,
     "bf_continue bf_max_job_start bf_max_time bf_yield_interval bf_yield_rpc_cnt bf_yield_sleep build_queue_timeout "
     "defer defer_batch max_rpc_cnt max_sched_time sched_max_job_start",
     "the scheduler works on a snapshot of the state and does not block requests"},
    {kOfScheduler, "default_queue_depth partition_job_depth", "each scheduling cycle considers the whole queue"},
    {kOfScheduler, "bf_node_space_size bf_resolution bf_running_job_reserve bf_window bf_window_linear",
     "backfill tracks each node's exact usage over time instead of using time slots"},
    {kOfScheduler, "enable_hetjob_steps", "steps can always span the components of a heterogeneous job"},
    {kOfScheduler, "enable_job_state_cache", "queries do not take locks"},
    {kOfScheduler, "salloc_wait_nodes sbatch_wait_nodes", "a job always waits until all of its nodes have booted"},
    {kOfScheduler,
     "allow_zero_lic bb_array_stage_cnt bf_allow_magnetic_slot bf_busy_nodes bf_hetjob_immediate bf_hetjob_prio "
     "bf_job_part_count_reserve bf_licenses bf_max_job_array_resv bf_max_job_assoc bf_max_job_part bf_max_job_test "
     "bf_max_job_user bf_max_job_user_part bf_min_age_reserve bf_min_prio_reserve bf_one_resv_per_job bf_topopt_enable "
     "bf_topopt_iterations correspond_after_task_cnt disable_hetjob_steps extra_constraints "
     "ignore_constraint_validation Ignore_NUMA max_submit_line_size no_backup_scheduling no_env_cache "
     "requeue_setup_env_fail step_retry_count step_retry_time whole_hetjob",
     ""},

    {kOfController,
     "conmgr_connect_timeout conmgr_max_connections conmgr_quiesce_timeout conmgr_read_timeout conmgr_threads "
     "conmgr_use_poll conmgr_wait_write_delay conmgr_write_timeout enable_async_reply threadpool "
     "threadpool_preallocate threadpool_preserve",
     "it tunes Slurm's connection manager and threads; FLURM has one event loop"},
    {kOfController, "enable_job_state_cache", "queries do not take locks"},
    {kOfController, "validate_nodeaddr_threads", "a node's address is resolved when the node is contacted"},
    {kOfController,
     "enable_stepmgr max_dbd_msg_action max_powered_nodes no_quick_restart reconfig_on_restart "
     "rl_bucket_size rl_enable rl_log_freq rl_refill_period rl_refill_rate rl_table_size",
     ""},
};

/// By `within` and the name in lower case.
using Verdicts = std::map<std::pair<std::string_view, std::string>, Verdict>;

Verdicts make_verdicts() {
  using Is = Verdict::Is;
  Verdicts out;
  for (const Unread& row : kUnread)
    for (const std::string_view name : split_list(row.names, " "))
      out[{row.within, lower(name)}] = {row.within, std::string(name),
                                        row.because.empty() ? Is::missing : Is::not_needed, row.because};
  const auto add = [&](std::string_view within, std::string_view name, Support support) {
    if (support == Support::removed) return;
    Verdict& verdict = out.try_emplace({within, lower(name)}, Verdict{within, std::string(name)}).first->second;
    if (support != Support::later) verdict.is = support == Support::acted ? Is::acting : Is::for_clients;
  };
  for (const KeyInfo& key : slurm_conf_keys()) add("", key.name, key.support);
  for (const auto& key : node_keys()) add(kOfNode, key.name, key.support);
  for (const char* name : {"BcastAddr", "NodeAddr", "NodeHostname", "Port", "SocketsPerBoard"})  // of nodes.cpp itself
    add(kOfNode, name, Support::acted);
  for (const auto& key : partition_keys()) add(kOfPartition, key.name, key.support);
  for (const auto name : OptionList<SchedulerOptions>::names()) add(kOfScheduler, name, Support::acted);
  for (const auto name : OptionList<ControllerOptions>::names()) add(kOfController, name, Support::acted);
  return out;
}

const Verdicts& known_verdicts() {
  static const Verdicts kAll = make_verdicts();
  return kAll;
}

const Verdict* find_verdict(std::string_view within, std::string_view name) {
  const auto found = known_verdicts().find({within, lower(name)});
  return found == known_verdicts().end() ? nullptr : &found->second;
}

}  // namespace

std::string Verdict::text() const {
  switch (is) {
    case Is::acting:
      return "supported";
    case Is::for_clients:
      return "used by Slurm's clients";
    case Is::not_needed:
      return fmt::format("not needed, because {}", because);
    case Is::unknown:
      return "ignored (not documented in Slurm 22.05 to 26.05)";
    case Is::missing:
      break;
  }
  return "not implemented";
}

std::vector<Verdict> all_verdicts() {
  std::vector<Verdict> out;
  out.reserve(known_verdicts().size());
  for (const auto& each : known_verdicts()) out.push_back(each.second);
  return out;
}

std::vector<Verdict> verdicts_of(std::span<const Line> lines) {
  constexpr std::size_t kShownNameMax = 64;
  std::vector<Verdict> out;
  std::set<std::pair<std::string_view, std::string>> seen;
  const auto add = [&](const Verdict& verdict) {
    if (out.size() < kDiagnosticsMax && seen.emplace(verdict.within, verdict.name).second) out.push_back(verdict);
  };
  for (const Line& line : lines) {
    const Verdict* first = find_verdict("", line.pairs.front().key);
    if (!first) continue;  // the reader has said what is wrong with it
    if (first->name != kOfScheduler && first->name != kOfController) {
      add(*first);
      for (const Pair& pair : std::span(line.pairs).subspan(1))
        if (const Verdict* known = find_verdict(first->name, pair.key)) add(*known);
      continue;
    }
    for (const std::string_view option : split_list(line.pairs.front().value)) {
      const std::string_view name = option.substr(0, std::min(option.find('='), kShownNameMax));
      const Verdict* known = find_verdict(first->name, name);
      add(known ? *known : Verdict{first->name, std::string(name), Verdict::Is::unknown});
    }
  }
  return out;
}

std::string_view why_not_needed(std::string_view key) {
  const Verdict* known = find_verdict("", key);
  return known && known->is == Verdict::Is::not_needed ? known->because : std::string_view();
}

}  // namespace flurm::conf
