// state_convert/nodes.cpp — nodes and their devices.
#include <algorithm>
#include <map>
#include <optional>
#include "state_convert/records.hpp"
#include "translate/info.hpp"

namespace flurm::handover {
namespace {

constexpr std::uint32_t kNodeBaseBits = 0xf;

void pair_hardware(auto& s, auto& config, auto pair) {
  pair(s.name, config.name);
  pair(s.comm_name, config.address);
  pair(s.node_hostname, config.hostname);
  pair(s.port, config.port);
  pair(s.cpus, config.cpus);
  pair(s.boards, config.boards);
  pair(s.tot_sockets, config.sockets);
  pair(s.cores, config.cores);
  pair(s.threads, config.threads);
  pair(s.real_memory, config.real_memory);
  pair(s.tmp_disk, config.tmp_disk);
  pair(s.core_spec_cnt, config.core_spec_count);
  pair(s.cpu_spec_list, config.cpu_spec_list);
  pair(s.mem_spec_limit, config.mem_spec_limit);
  pair(s.res_cores_per_gpu, config.restricted_cores_per_gpu);
}

void pair_node(auto& s, auto& node, auto pair) {
  pair(s.comment, node.comment);
  pair(s.extra, node.extra);
  pair(s.reason, node.reason);
  pair(s.reason_uid, node.reason_uid);
  pair(s.reason_time, node.reason_time);
  pair(s.features, node.config.features);
  pair(s.features_act, node.features_active);
  pair(s.cpu_bind, node.config.cpu_bind);
  pair(s.weight, node.config.weight);
  pair(s.instance_id, node.instance_id);
  pair(s.instance_type, node.instance_type);
  pair(s.resume_after, node.resume_after);
  pair(s.next_state, node.next_state);
  pair(s.last_busy, node.last_busy);
  pair(s.last_response, node.last_response);
  pair(s.protocol_version, node.protocol_version);
  pair(s.mcs_label, node.mcs_label);
}

std::map<std::string, std::uint64_t> gres_sums(std::string_view text) {
  std::map<std::string, std::uint64_t> sums;
  for (const model::GresCount& each : model::parse_node_gres(text)) sums[each.name] += each.count;
  return sums;
}

/// What the daemon must have reported; it stands in until that has registered. 22.05 keeps only the number of devices.
void add_reported(model::Node& node, const std::string& kind, const slurm::NodeGres& gres) {
  const bool shared = model::is_shared_gres(kind);
  const auto add = [&](const std::string& type, std::uint64_t count, std::string cores) {
    const std::uint32_t flags = gres.config_flags | (gres.gres_bitmap_size ? gres_flag::has_file : 0) |
                                (shared ? gres_flag::shared : 0) | (type.empty() ? 0 : gres_flag::has_type);
    node.gres_reported.push_back(
        {.name = kind, .type = type, .count = count, .flags = flags, .cores = std::move(cores)});
  };
  for (std::size_t i = 0; i < gres.topo.size(); ++i)
    add(item_or_zero(gres.topo_type_name, i).value_or(""), item_or_zero(gres.topo_gres_cnt_avail, i),
        model::device_list(mask_of(gres.topo[i].core_bitmap, 0, node.core_count())));
  if (!gres.topo.empty()) return;
  if (shared) {
    for (std::uint32_t i = 0; i < gres.gres_bitmap_size; ++i) add("", gres.gres_cnt_avail / gres.gres_bitmap_size, "");
    return;
  }
  for (const model::GresCount& each : model::parse_node_gres(node.config.gres))
    if (each.name == kind) add(each.type, each.count, "");
}

model::Node read_node(const Reading& in, const slurm::Node& record, model::Node node) {
  pair_node(record, node, kInward);
  const auto base = static_cast<NodeBase>(record.node_state & kNodeBaseBits);
  node.base = base == NodeBase::unknown || base == NodeBase::down || base == NodeBase::future ? base : NodeBase::idle;
  // These follow from jobs and reservations here.
  node.flags = record.node_state &
               ~(kNodeBaseBits | node_flag::completing | node_flag::reserved | node_flag::maint | node_flag::planned);
  if (node.reason == kGivenReason) {
    node.flags &= ~node_flag::drain;
    node.reason.clear();
    node.reason_uid = kNoVal32;
    node.reason_time = {};
  }
  if (!wire::supported(node.protocol_version)) node.protocol_version = in.out.protocol;
  if (!node.last_busy) node.last_busy = in.out.written;
  node.boot_time = {};  // a reboot while it was Slurm's is no surprise
  if (!record.comm_name.empty()) node.config.address = record.comm_name;
  if (!record.node_hostname.empty()) node.config.hostname = record.node_hostname;
  if (node.has(node_flag::reboot_issued)) node.reboot_asked = record.boot_req_time;
  if (node.asleep())
    node.power.since = node.has(node_flag::powering_up) ? record.boot_req_time : record.power_save_req_time;
  const auto kinds = gres_sums(record.gres);
  if (!kinds.empty() && kinds != gres_sums(node.config.gres)) node.config.gres = record.gres;
  node.gres_reported.clear();
  for (const slurm::NodeGres& gres : record.gres_list)
    for (const auto& [kind, count] : kinds)
      if (wire::gres_plugin_id(kind) == gres.plugin_id) add_reported(node, kind, gres);
  return node;
}

model::GresUse use_of(const state::ClusterState& state, const model::Node& node, const model::GresPool& pool) {
  model::GresUse use;
  for (const JobId id : node.jobs)
    for (const model::GresShare& held : state.job(id)->allocation->share_on(node.id)->gres)
      if (held.name == pool.name) model::add_gres_use(use, pool, held);
  return use;
}

slurm::NodeGres write_pool(const state::ClusterState& state, const model::Node& node, const model::GresPool& pool) {
  slurm::NodeGres out;
  out.plugin_id = wire::gres_plugin_id(pool.name);
  out.gres_cnt_avail = pool.count;
  out.gres_bitmap_size = static_cast<std::uint16_t>(pool.devices);
  for (const model::GresRecord& each : node.gres_reported)
    if (each.name == pool.name) out.config_flags |= each.flags;
  // Given groups where it would make none itself, slurmctld hands out devices that are in use.
  const bool divided =
      pool.name == "gpu" && std::ranges::any_of(node.gres_reported, model::is_shared_gres, &model::GresRecord::name);
  if (!pool.told_apart && !pool.shared && !divided) return out;
  const model::GresUse use = use_of(state, node, pool);
  for (const model::GresGroup& group : pool.groups) {
    slurm::DeviceGroup& devices = out.topo.emplace_back();
    devices.gres_bitmap = wire::Bits(pool.devices);
    std::uint64_t used = 0;
    for (std::uint32_t i = group.first; i < std::min(group.first + group.devices, pool.devices); ++i) {
      devices.gres_bitmap.set(i);
      used += item_or_zero(use.on_device, i);
    }
    if (!group.cores.empty()) devices.core_bitmap = wire::Bits(node.core_count());
    for (std::uint32_t core = 0; core < devices.core_bitmap.size(); ++core)
      if (model::has_device(group.cores, core)) devices.core_bitmap.set(core);
    out.topo_gres_cnt_alloc.push_back(used);
    out.topo_gres_cnt_avail.push_back(group.count);
    out.topo_type_id.push_back(wire::gres_plugin_id(group.type));
    out.topo_type_name.push_back(group.type.empty() ? std::nullopt : std::optional(group.type));
  }
  return out;
}

/// `record` keeps what we know nothing of: certificates, topology, cores near GPUs.
void write_node(const Writing& to, const model::Node& node, slurm::Node& record) {
  if (node.topology) record.topology_str = *node.topology;
  pair_hardware(record, node.config, kOutward);
  pair_node(record, node, kOutward);
  const wire::NodeInfo info = ctld::node_info(to.state, node);
  record.index = to.places[node.id];
  record.gres = info.gres;
  record.suspend_time = info.suspend_time == kNoVal32 ? kInfinite32 : info.suspend_time;
  record.tot_cores = static_cast<std::uint16_t>(node.core_count());
  record.threads_per_core = node.config.cpus == node.core_count() ? 1 : node.config.threads;
  record.protocol_version = node.protocol_version ? std::min(node.protocol_version, to.protocol) : to.protocol;
  // slurmctld ends the jobs of a node that it finds down.
  record.node_state =
      node.jobs.empty() ? node.state_number() : static_cast<std::uint32_t>(NodeBase::allocated) | node.flags;
  record.boot_req_time = node.has(node_flag::powering_up)     ? node.power.since
                         : node.has(node_flag::reboot_issued) ? node.reboot_asked
                                                              : TimeS{};
  record.power_save_req_time = node.has(node_flag::powering_down) ? node.power.since : TimeS{};
  record.gres_list.clear();
  for (const model::GresPool& pool :
       model::gres_pools(to.state.settings.gres_types, node.config.gres, node.gres_reported, node.core_count()))
    record.gres_list.push_back(write_pool(to.state, node, pool));
}

}  // namespace

NodePlaces node_places(const state::ClusterState& state, const slurm::NodeFile& file) {
  NodePlaces places(state.next_node_id, kNoVal32);
  std::uint32_t next = 0;
  const auto place = [&](const model::Node* node) {
    if (node && places[node->id] == kNoVal32) places[node->id] = next++;
  };
  for (const slurm::Node& record : file.nodes) place(state.node(record.name));
  const HostSet all = ctld::cluster_nodes(state);
  for (const std::string& name : all.names()) place(state.node(name));
  return places;
}

Result<std::vector<model::NodeId>> nodes_named(const state::ClusterState& state, std::string_view hostlist) {
  FLURM_TRY(const auto names, expand_hosts(hostlist));
  std::vector<model::NodeId> ids;
  for (const std::string& name : names) {
    const model::Node* node = state.node(name);
    if (!node) return fail(Errc::invalid_node_name, "node {} is not in slurm.conf", name);
    ids.push_back(node->id);
  }
  return ids;
}

state::AddNodes read_dynamic_nodes(const Reading& in, const slurm::NodeFile& file) {
  state::AddNodes command;
  for (const slurm::Node& record : file.nodes) {
    if (!(record.node_state & node_flag::dynamic_norm) || in.state.node(record.name)) continue;
    const std::uint32_t cores = std::uint32_t{record.tot_sockets} * record.cores;
    if (!valid_host_name(record.name) || cores == 0 || cores > kInfinite16 || record.cpus == 0 || record.threads == 0)
      continue;
    model::NodeConfig& config = command.nodes.emplace_back();
    pair_hardware(record, config, kInward);
    if (config.port == 0) config.port = static_cast<std::uint16_t>(in.config.slurmd_port);
  }
  return command;
}

std::vector<model::Node> read_nodes(Reading& in, const slurm::NodeFile& file) {
  std::vector<model::Node> nodes;
  for (const slurm::Node& record : file.nodes) {
    const model::Node* node = in.state.node(record.name);
    if (!node)
      in.out.notes.push_back(fmt::format("node {}: skipped, because it is not in slurm.conf", record.name));
    else if (!std::ranges::binary_search(in.state.migration.held_nodes, node->id))
      nodes.push_back(read_node(in, record, *node));
    if (node && !record.topology_str.empty() && record.topology_str != node->config.topology)
      in.out.notes.push_back(fmt::format("node {}: Topology is not migrated; set it again with scontrol", record.name));
  }
  return nodes;
}

void write_nodes(Writing& to) {
  slurm::NodeFile file = to.former_file<slurm::NodeFile>().value_or(slurm::NodeFile{});
  to.places = node_places(to.state, {});  // slurmctld sorts its table by name when it starts
  std::vector<slurm::Node> records(to.state.node_ids->size());
  for (slurm::Node& record : file.nodes)
    if (const model::Node* node = to.state.node(record.name)) records[to.places[node->id]] = std::move(record);
  for (const auto& [name, id] : *to.state.node_ids) write_node(to, *to.state.node(id), records[to.places[id]]);
  file.node_record_count = static_cast<std::uint32_t>(records.size());
  file.nodes = std::move(records);
  const model::PowerExceptions& exceptions = to.state.settings.power.exceptions;
  file.suspend_exc_nodes = exceptions.nodes;
  file.suspend_exc_parts = exceptions.partitions;
  file.suspend_exc_states = exceptions.states;
  to.put(std::move(file));
}

}  // namespace flurm::handover
