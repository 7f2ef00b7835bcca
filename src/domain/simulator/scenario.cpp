// simulator/scenario.cpp — see scenario.hpp.
#include "simulator/scenario.hpp"

#include <algorithm>

#include "acct/policy.hpp"
#include "base/hostlist.hpp"
#include "budget/terms_text.hpp"
#include "conf/node_gres.hpp"
#include "model/priority.hpp"
#include "model/tres.hpp"
#include "state/apply.hpp"
#include "state/format.hpp"
#include "translate/configure.hpp"

namespace flurm::simulator {
namespace {

/// Where gres.conf lists fewer devices than slurm.conf, as with AutoDetect, they get no affinity to cores.
std::vector<model::GresRecord> devices_of(const model::NodeConfig& node, const Scenario& scenario) {
  if (node.gres.empty()) return {};
  const std::string& kinds = scenario.config->gres_plugins;
  const auto records_from = [&](const conf::GresConf& file) {
    std::vector<conf::Diagnostic> ignored;
    std::vector<model::GresRecord> records;
    for (const conf::NodeGres& each : conf::node_gres(file, kinds, node.name, node.gres, "gres.conf", ignored))
      records.push_back({each.name, each.type, each.count, each.flags, each.cores, each.links});
    return records;
  };
  if (auto listed = records_from(scenario.gres); model::gres_shortfall(kinds, node.gres, listed).empty()) return listed;
  constexpr std::uint64_t kGpusMax = 1024;
  conf::GresConf assumed;
  std::uint64_t gpus = 0;
  for (const conf::GresCount& each : conf::parse_node_gres(node.gres)) {
    if (each.name != "gpu") continue;
    conf::GresDef& line = assumed.gres.emplace_back();
    line.name = each.name;
    line.type = each.type;
    while (line.files.size() < each.count && gpus < kGpusMax) line.files.push_back(fmt::format("/dev/gpu{}", gpus++));
    line.count = line.files.size();
  }
  return records_from(assumed);
}

void register_node(state::ClusterState& state, const model::Node& node, const Scenario& scenario) {
  if (node.removed || node.base == NodeBase::down || node.base == NodeBase::future) return;
  state::RegisterNode report;
  report.name = node.config.name;
  report.config_overrides = true;
  report.boot_time = node.boot_time;
  report.running_jobs = node.jobs;
  report.gres = devices_of(node.config, scenario);
  std::ignore = execute(state, std::move(report));
}

void note_external_settings(const state::ClusterState& state, const conf::Config& config, workload::Notes& notes) {
  if (state.settings.power.enabled)
    notes.emplace_back("Power saving is not simulated: all nodes, including cloud nodes, stay powered up.");
  if (state.settings.features.enabled()) notes.emplace_back("Nodes do not reboot to change their features.");
  if (!config.bb_type.empty()) notes.emplace_back("Burst buffers are not simulated.");
  if (config.max_node_cnt > state.nodes.size())
    notes.emplace_back("No dynamic nodes join. To include them, add NodeName lines.");
  notes.emplace_back("Scheduling, prologs and epilogs take no time, and nodes fail only with --faults.");
}

void note_submission_settings(const Scenario& scenario, const std::vector<workload::Job>& jobs,
                              workload::Notes& notes) {
  const conf::Config& config = *scenario.config;
  if (!config.job_submit_plugins.empty())
    notes.emplace_back("JobSubmitPlugins are not run. Recorded jobs already include their changes.");
  if (!scenario.default_qos_list.empty())
    notes.emplace_back("DefaultQOSList applies to jobs whose recorded QOS is in that list or is their default QOS.");
  if (config.mcs_plugin == "mcs/group") notes.emplace_back("Groups are unknown, so mcs/group does not separate users.");
  if (config.gres_plugins.empty()) return;
  if (std::ranges::all_of(jobs, [](const workload::Job& job) { return job.request.gres.empty(); }))
    notes.emplace_back(
        "GresTypes is set, but no job uses a GRES. Accounting records only those in AccountingStorageTRES.");
  else if (std::ranges::all_of(scenario.gres.gres, &std::string::empty, &conf::GresDef::cores))
    notes.emplace_back("gres.conf lists no Cores, and AutoDetect is not run, so any core can use any GPU.");
}

void admit_all_users(state::ClusterState& state, workload::Notes& notes) {
  const auto restricts = [](const std::string& list) { return !list.empty() && list != "ALL"; };
  bool is_restricted = false;
  for (const auto& known : std::vector(state.partitions)) {
    if (!restricts(known->allow_groups) && !restricts(known->allow_alloc_nodes)) continue;
    is_restricted = true;
    state::PutPartition command{.partition = *known};
    command.partition.allow_groups = command.partition.allow_alloc_nodes = "";
    std::ignore = execute(state, std::move(command));
  }
  if (is_restricted)
    notes.emplace_back("Groups and submit hosts are unknown, so AllowGroups and AllocNodes admit every job.");
}

/// Takes the same fraction of each node's cores if the reservation has fewer CPUs than its nodes.
void reserve_cores(const state::ClusterState& state, model::Reservation& reservation, std::uint64_t cpus) {
  std::uint64_t total = 0;
  for (const model::ReservedNode& each : reservation.nodes)
    total += model::configured_amounts(*state.node(each.node), "").cpus;
  reservation.whole_nodes = cpus == 0 || cpus >= total;
  if (reservation.whole_nodes) return;
  for (model::ReservedNode& each : reservation.nodes) {
    const std::uint32_t cores = state.node(each.node)->core_count();
    each.cores.resize((cores + 63) / 64);
    for (std::uint32_t core = 0; core * total < cores * cpus; ++core) model::set_device(each.cores, core);
  }
}

}  // namespace

Result<JobId> execute(state::ClusterState& state, state::Command command) {
  state::Reply reply = state::apply(state, {.now = state.now, .command = std::move(command)});
  if (reply.code == Errc::success) return reply.job;
  return reply.text.empty() ? fail(reply.code) : fail(Error{reply.code, std::move(reply.text)});
}

Result<void> reconfigure(state::ClusterState& state, const Scenario& scenario) {
  state::Configure command = ctld::configure_command(*scenario.config, state.settings.slurm_user, scenario.topologies);
  ctld::keep_partitions(command, scenario.config->reconfig_flags, state);
  const auto before = state.nodes;
  FLURM_TRY_VOID(execute(state, std::move(command)));
  PersistentMap<model::Node>::diff(before, PersistentMap(state.nodes),
                                   [&](std::uint64_t, const auto& old, const auto& node) {
                                     if (node && (!old || old->config.gres != node->config.gres))
                                       register_node(state, *node, scenario);
                                   });
  return {};
}

void detach(state::ClusterState& state, const Scenario& scenario, workload::Notes& notes) {
  note_external_settings(state, *scenario.config, notes);
  model::Settings& settings = state.settings;
  settings.accounting = settings.logs_completions = settings.logs_starts = settings.track_wckey = false;
  settings.requeue_exit = settings.requeue_exit_hold = {};
  settings.features = {};
  state.triggers.clear();
  std::vector<std::string> unusable;
  PersistentMap(state.nodes).for_each([&](std::uint64_t, const auto& node) {
    if (node->asleep()) register_node(state, *node, scenario);
    if (!node->removed && !state.node(node->id)->usable()) unusable.push_back(node->config.name);
    return true;
  });
  if (!unusable.empty())
    notes.push_back(fmt::format("These nodes are unavailable throughout: {}.", compress_hosts_sorted(unusable)));
}

Result<state::ClusterState> idle_cluster(const Scenario& scenario, acct::Books books,
                                         const std::vector<workload::Job>& jobs, workload::Notes& notes) {
  state::ClusterState state;
  // Usage is then counted at the same moments at which priorities age.
  state.now = model::PriorityScale::at({.calc_period_s = scenario.config->priority_calc_period}, jobs.front().submit);
  FLURM_TRY_VOID(execute(state, state::UseFormat{state::kFormat}));
  FLURM_TRY_VOID(reconfigure(state, scenario));
  detach(state, scenario, notes);
  admit_all_users(state, notes);
  note_submission_settings(scenario, jobs, notes);
  FLURM_TRY_VOID(execute(state, state::PutBooks{.whole = true, .records = std::move(books)}));
  return state;
}

void note_extended_limits(const state::ClusterState& state, workload::Workload& workload) {
  workload::Tally extended;
  for (workload::Job& job : workload.jobs) {
    const model::Partition* partition =
        job.request.partition.empty() ? state.default_partition() : state.partition(job.request.partition);
    std::uint32_t& limit = job.request.time_limit;
    if (!job.recorded_start || !partition || limit == kNoVal32 || limit <= partition->max_time) continue;
    const acct::Qos* qos = state.books->find_qos(job.request.qos);
    if (qos && (qos->flags & acct::qos_flag::part_time_limit) != 0) continue;
    job.extended_limit = std::exchange(limit, partition->max_time);
    extended.add(job.id);
  }
  if (extended.count != 0)
    workload.notes.push_back(
        fmt::format("Jobs that ran with a limit above MaxTime ({}, first {}) are submitted with MaxTime and extended "
                    "at their start.",
                    extended.count, extended.first));
}

Result<void> add_budgets(state::ClusterState& state, const workload::ListedBudgets& budgets, workload::Notes& notes) {
  if (budgets.empty()) return {};
  auto change = std::make_shared<budget::Change>();
  for (const auto& [key, listed] : budgets) {
    budget::Terms& terms = change->put.emplace_back(listed.terms);
    budget::fill_beginnings(terms, nullptr, state.now);
    if (const Result<void> known = budget::check_names(terms, *state.books, state.settings.cluster_name); !known)
      return fail(known.error().code, "line {} of the accounts: {}", listed.line, known.error().text);
  }
  FLURM_TRY_VOID(execute(state, state::ChangeBudgets{std::move(change)}));
  notes.emplace_back(
      "Grants are unused when the first job is submitted. A budget limits no job before its first From date.");
  return {};
}

Result<void> add_reservations(state::ClusterState& state, const std::vector<workload::Reservation>& reservations,
                              workload::Notes& notes) {
  for (const workload::Reservation& recorded : reservations) {
    model::Reservation made;
    made.name = recorded.name;
    made.start = recorded.start;
    made.end = recorded.end;
    made.flags = recorded.flags | model::resv_flag::spec_nodes;
    made.licenses = recorded.licenses;
    made.user_ids = {kNoVal32};
    made.users_denied = true;
    FLURM_TRY(const HostSet names, HostSet::parse(recorded.nodes));
    for (const std::string& name : names.names())
      if (const model::Node* node = state.node(name)) made.nodes.push_back({.node = node->id});
    std::ranges::sort(made.nodes, {}, &model::ReservedNode::node);
    reserve_cores(state, made, recorded.cpus);
    if (made.nodes.size() != names.size())
      notes.push_back(fmt::format("Reservation {} loses its nodes that are not in slurm.conf.", made.name));
    if (!made.whole_nodes) notes.emplace_back("A reservation of cores takes the same fraction of each of its nodes.");
    FLURM_TRY_VOID(execute(state, state::PutReservation{.reservation = std::move(made), .moved_only = true}));
  }
  return {};
}

}  // namespace flurm::simulator
