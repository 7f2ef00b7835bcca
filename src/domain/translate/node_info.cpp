// translate/node_info.cpp — nodes and partitions as clients see them.
// Source: slurm 22.05 node_mgr.c _pack_node(), partition_mgr.c pack_part().
#include <algorithm>
#include <map>

#include "base/hostlist.hpp"
#include "base/slurm_releases.hpp"
#include "conf/lines.hpp"
#include "model/gpus.hpp"
#include "model/job_defaults.hpp"
#include "model/restricted_cores.hpp"
#include "model/system_cpus.hpp"
#include "state/nodes/power.hpp"
#include "translate/info.hpp"
#include "translate/tres.hpp"

namespace flurm::ctld {

namespace {

/// What jobs hold of the node, those that it is cleaning up too.
std::vector<model::GresUse> gres_use(const state::ClusterState& state, const model::Node& node,
                                     const std::vector<model::GresPool>& pools) {
  std::vector<model::GresUse> out(pools.size());
  if (pools.empty()) return out;
  for (const auto* jobs : {&node.jobs, &node.completing_jobs})
    for (JobId id : *jobs) {
      const model::NodeShare* share = state.job(id)->allocation->share_on(node.id);
      if (!share) continue;
      for (const model::GresShare& held : share->gres)
        for (std::size_t i = 0; i < pools.size(); ++i)
          if (pools[i].name == held.name) model::add_gres_use(out[i], pools[i], held);
    }
  return out;
}

/// In the form of GresUsed: "gpu:tesla:1(IDX:2)".
std::string drained_gpus_text(const state::ClusterState& state, const model::Node& node) {
  const model::GpuNumbers drained = model::gpus_out_of_service(node);
  if (drained.empty()) return "N/A";
  const std::vector<std::string> types = model::gpu_types(state.settings.gres_types, node);
  std::map<std::string, model::GpuNumbers> by_type;
  for (const std::uint32_t gpu : drained) by_type[gpu < types.size() ? types[gpu] : ""].push_back(gpu);
  std::string text;
  for (const auto& [type, gpus] : by_type)
    text += fmt::format("{}gpu:{}{}{}(IDX:{})", text.empty() ? "" : ",", type, type.empty() ? "" : ":", gpus.size(),
                        model::gpu_list(gpus));
  return text;
}

void set_gres(const state::ClusterState& state, const model::Node& node, std::uint16_t client_version,
              wire::NodeInfo& info) {
  const model::NodeConfig& config = node.config;
  info.gres = config.gres;
  info.gres_drain = drained_gpus_text(state, node);
  const auto pools = model::gres_pools(state.settings.gres_types, config.gres, node.gres_reported, node.core_count());
  if (node.protocol_version != 0 || config.gres.empty())
    info.gres = model::gres_text(pools, config.sockets, config.cores);
  if (const auto groups = model::restricted_cores(config, pools, state.settings.spec_cores_first);
      groups && !groups->empty()) {
    Bitmap all = groups->front();
    for (const Bitmap& cores : *groups) all |= cores;
    info.gpu_spec = all.list();
  }
  const std::vector<model::GresUse> use = gres_use(state, node, pools);
  for (std::size_t i = 0; i < pools.size(); ++i)
    if (pools[i].count != 0 || use[i].count != 0 || client_version < wire::v24_05)
      info.gres_used += (info.gres_used.empty() ? "" : ",") + model::gres_used_text(pools[i], use[i], client_version);
  for (std::string_view counted : conf::split_list(state.settings.counted_gres)) {
    const std::string name(counted);
    std::uint64_t used = 0;
    for (std::size_t i = 0; i < pools.size(); ++i) {
      if (pools[i].name == name) used += use[i].count;
      for (std::size_t t = 0; t < std::min(pools[i].types.size(), use[i].of_type.size()); ++t)
        if (pools[i].name + ":" + pools[i].types[t].name == name) used += use[i].of_type[t];
    }
    if (used != 0)
      info.alloc_tres_fmt_str += fmt::format("{}gres/{}={}", info.alloc_tres_fmt_str.empty() ? "" : ",", name, used);
  }
}

}  // namespace

wire::NodeInfo node_info(const state::ClusterState& state, const model::Node& node, std::uint16_t client_version) {
  const model::NodeConfig& config = node.config;
  wire::NodeInfo info;
  info.name = config.name;
  info.node_hostname = config.hostname;
  info.node_addr = config.address;
  info.bcast_address = config.bcast_address;
  info.port = config.port;
  info.node_state = node.state_number();
  if (node.base == model::NodeBase::allocated && node.jobs.empty())  // its jobs are all completing
    info.node_state = static_cast<std::uint32_t>(model::NodeBase::idle) | node.flags;
  info.next_state = node.next_state;
  info.version = node.version;
  info.cpus = config.cpus;
  info.boards = config.boards;
  info.sockets = config.sockets;
  info.cores = config.cores;
  info.threads = config.threads;
  info.real_memory = config.real_memory;
  info.tmp_disk = config.tmp_disk;
  info.mcs_label = node.mcs_label;
  info.owner = node.owner;
  const Bitmap kept = model::system_cpus(config, state.settings.spec_cores_first);
  const std::uint32_t cpus_per_core = std::max(config.cpus / std::max(config.sockets * config.cores, 1), 1);
  info.core_spec_cnt = static_cast<std::uint16_t>(kept.count() / cpus_per_core);
  info.cpu_bind = config.cpu_bind;
  info.mem_spec_limit = config.mem_spec_limit;
  info.cpu_spec_list = kept.list();
  info.cpus_efctv = model::cpus_for_jobs(config);
  info.cpu_load = node.cpu_load;
  info.free_mem = node.free_memory;
  info.energy = {.base_consumed_energy = node.energy.base_j,
                 .ave_watts = node.energy.mean_watts,
                 .consumed_energy = node.energy.used_j,
                 .current_watts = node.energy.watts,
                 .previous_consumed_energy = node.energy.last_j,
                 .poll_time = node.energy.measured_at,
                 .slurmd_start_time = {}};
  info.weight = config.weight;
  info.reason_uid = node.reason.empty() ? kNoVal32 : node.reason_uid;
  info.boot_time = node.boot_time;
  info.last_busy = node.last_busy;
  info.reason_time = node.reason.empty() ? TimeS{} : node.reason_time;
  info.slurmd_start_time = node.daemon_start_time;
  info.alloc_cpus =
      static_cast<std::uint16_t>(node.exclusive ? config.cpus : std::min<std::uint32_t>(node.cpus_used, config.cpus));
  info.alloc_memory = node.memory_used;
  info.alloc_tres_fmt_str = used_tres(node);
  info.alloc_tres_weighted = node.cpus_used;
  info.arch = node.arch;
  info.features = config.features;
  info.features_act = node.features_active;
  info.res_cores_per_gpu = config.restricted_cores_per_gpu;
  info.os = node.os;
  info.comment = node.comment;
  info.extra = node.extra;
  info.reason = node.reason;
  info.instance_id = node.instance_id;
  info.instance_type = node.instance_type;
  info.resume_after = node.resume_after;
  info.topology_str = node.topology.value_or(node.config.topology);
  info.suspend_time = state::power_times(state, node).idle;
  info.tres_fmt_str = tres_text(configured_amounts(state, node));
  set_gres(state, node, client_version, info);
  return info;
}

model::NodeEnergy node_energy(const wire::AcctGatherEnergy& report) {
  return {.used_j = report.consumed_energy,
          .base_j = report.base_consumed_energy,
          .last_j = report.previous_consumed_energy,
          .watts = report.current_watts,
          .mean_watts = report.ave_watts,
          .measured_at = report.poll_time};
}

wire::PartitionInfo partition_info(const state::ClusterState& state, const model::Partition& partition) {
  wire::PartitionInfo info;
  info.name = partition.name;
  info.cpu_bind = partition.cpu_bind;
  info.grace_time = partition.grace_time;
  info.max_time = partition.max_time;
  info.default_time = partition.default_time;
  info.max_nodes = partition.max_nodes;
  info.min_nodes = partition.min_nodes;
  info.total_nodes = partition.total_nodes;
  info.total_cpus = partition.total_cpus;
  info.def_mem_per_cpu = partition.def_mem_per_cpu;
  info.max_cpus_per_node = partition.max_cpus_per_node;
  info.max_cpus_per_socket = partition.max_cpus_per_socket;
  info.max_mem_per_cpu = partition.max_mem_per_cpu;
  info.flags = partition.flags | (partition.power_down_on_idle ? model::partition_flag::power_down_on_idle : 0);
  info.max_share = partition.max_share;
  info.over_time_limit = partition.over_time_limit;
  info.preempt_mode = partition.preempt_mode;
  info.priority_job_factor = partition.priority_job_factor;
  info.priority_tier = partition.priority_tier;
  info.state_up = partition.state_up;
  info.cr_type = partition.cr_type;
  info.resume_timeout = partition.resume_timeout;
  info.suspend_timeout = partition.suspend_timeout;
  info.suspend_time = partition.suspend_time;
  info.allow_accounts = partition.allow_accounts;
  info.allow_groups = partition.allow_groups;
  info.allow_alloc_nodes = partition.allow_alloc_nodes;
  info.allow_qos = partition.allow_qos;
  info.qos_char = partition.qos;
  info.alternate = partition.alternate;
  if (const auto defaults = model::parse_job_defaults(partition.job_defaults);
      defaults && *defaults != model::JobDefaults{}) {
    constexpr std::uint16_t kCpusPerGpu = 1, kMemoryPerGpu = 2;
    info.job_defaults_list.emplace();
    if (defaults->cpus_per_gpu) info.job_defaults_list->push_back({kCpusPerGpu, defaults->cpus_per_gpu});
    if (defaults->mib_per_gpu) info.job_defaults_list->push_back({kMemoryPerGpu, defaults->mib_per_gpu});
  }
  info.deny_accounts = partition.deny_accounts;
  info.deny_qos = partition.deny_qos;
  info.topology_name = partition.topology;
  std::vector<std::string> names;
  for (model::NodeId id : partition.nodes) names.push_back(state.node(id)->config.name);
  info.nodes = compress_hosts_sorted(names);
  info.nodesets = partition.nodesets;
  info.node_inx = node_bits(state, partition.nodes);
  info.billing_weights_str = partition.billing_weights;
  if (partition.total_nodes != 0) info.tres_fmt_str = tres_text(configured_amounts(state, partition));
  return info;
}

}  // namespace flurm::ctld
