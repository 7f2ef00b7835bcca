// sched/select/cluster.cpp — building the flat arrays from a view.
#include "sched/select/cluster.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

#include "base/hostlist.hpp"
#include "model/restricted_cores.hpp"
#include "model/system_cpus.hpp"
#include "sched/select/topology.hpp"
#include "sched/types/fetch_ahead.hpp"

namespace flurm::sched {
namespace {

/// The configuration names a type of device that the node's last report does not have.
bool lacks_configured_type(const model::Node& node) {
  if (node.gres_reported.empty()) return false;
  return std::ranges::any_of(model::parse_node_gres(node.config.gres), [&](const model::GresCount& each) {
    if (each.type.empty() || each.count == 0) return false;
    const auto is_device = [&](const model::GresRecord& r) { return r.name == each.name && r.flags & gres_flag::has_file; };
    const auto has_type = [&](const model::GresRecord& r) { return r.name == each.name && r.type == each.type; };
    return std::ranges::any_of(node.gres_reported, is_device) && std::ranges::none_of(node.gres_reported, has_type);
  });
}

NodeInfo make_info(const model::Node& node, const model::Settings& settings) {
  const model::NodeConfig& config = node.config;
  NodeInfo info;
  info.id = node.id;
  info.name = config.name;
  info.sockets = std::max<std::uint16_t>(config.sockets, 1);
  info.cores = std::max<std::uint16_t>(config.cores, 1);
  info.threads = std::max<std::uint16_t>(config.threads, 1);
  info.cpus = config.cpus;
  info.cpus_per_core = static_cast<std::uint16_t>(std::max<std::uint32_t>(config.cpus / info.core_count(), 1));
  info.real_memory_mib = config.real_memory;
  info.memory_mib = config.real_memory - std::min(config.real_memory, config.mem_spec_limit);
  info.tmp_disk_mib = config.tmp_disk;
  info.weight = config.weight;
  info.has_outdated_gres = lacks_configured_type(node);
  info.usable = node.usable() && !info.has_outdated_gres;
  const auto reported = std::span(node.gres_reported).first(info.has_outdated_gres ? 0 : node.gres_reported.size());
  if (!config.gres.empty()) info.gres = model::gres_pools(settings.gres_types, config.gres, reported, node.core_count());
  info.gpus_out_of_service = model::gpus_out_of_service(node);
  info.has_epilog = settings.node_epilog || node.may_have_epilog;
  return info;
}

template <class F>
void for_each_item(std::string_view list, F f) {
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    if (comma > 0) f(list.substr(0, comma));
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
}

/// Where some nodes are not on, weights become places in the order by wake_cost() and weight.
void weigh_power(const View& view, std::vector<NodeInfo>& nodes) {
  if (!view.settings.power.enabled) return;
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint32_t> places;
  std::vector<const std::uint32_t*> place_of;
  for (NodeInfo& info : nodes) {
    const model::Node& node = *view.nodes.find(info.id);
    info.may_boot = node.asleep() || !node.has(model::node_flag::cloud) || !view.settings.features.cycles_cloud_nodes;
    place_of.push_back(&places[{wake_cost(node), node.config.weight}]);
  }
  std::uint32_t next = 0;
  for (auto& each : places) each.second = ++next;
  for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].weight = *place_of[i];
}

}  // namespace

std::uint32_t wake_cost(const model::Node& node) {
  if (!node.asleep()) return 0;
  const bool coming = node.has(model::node_flag::powering_up) || !node.jobs.empty();
  return (coming ? 1u : 2u) + 2u * node.power.failures;
}

Cluster::Cluster(const View& view)
    : licenses_(model::licenses_of(view.settings.licenses)),
      allows_zero_licenses_(view.settings.allow_zero_licenses),
      spec_cores_first_(view.settings.spec_cores_first) {
  add_nodes(view);
  weigh(view);
  add_features(view);
  add_partitions(view);
  const model::PreemptRule& preempt = view.settings.preempt;
  preempts_by_partition_ = preempt.enabled() && preempt.by == model::PreemptRule::By::partition;
  mcs_select_ = view.settings.mcs_select;
}

void Cluster::add_partitions(const View& view) {
  std::vector<std::pair<std::string, std::shared_ptr<const Topology>>> topologies;
  for (const model::Topology& each : model::topologies_of(view.settings))
    topologies.emplace_back(each.name, make_topology(each, *this, view.settings));
  for (const auto& partition : view.partitions) {
    Bitmap nodes(size());
    for (model::NodeId id : partition->nodes)
      if (const NodeIndex index = index_of(id); index != kNoNode) nodes.set(index);
    const auto own = std::ranges::find(topologies, partition->topology, [](const auto& each) { return each.first; });
    partitions_.push_back({partition, std::move(nodes), (own == topologies.end() ? topologies.front() : *own).second});
    partitions_.back().node_count = partitions_.back().nodes.count();
    const auto barred = std::ranges::find(view.barred_users, partition->name, &model::BarredUsers::partition);
    if (barred != view.barred_users.end()) partitions_.back().barred_users = barred->uids;
    for (const model::BarredUsers& each : view.barred_users)
      if (each.partition.empty()) partitions_.back().waiting_users.push_back(each);
  }
}

void Cluster::add_nodes(const View& view) {
  std::vector<const model::Node*> sorted;
  view.nodes.for_each([&](std::uint64_t, const std::shared_ptr<const model::Node>& node) {
    if (!node->removed) sorted.push_back(node.get());
    return true;
  });
  const auto by_name = [](const model::Node* a, const model::Node* b) {
    const int order = compare_hosts(a->config.name, b->config.name);
    return order != 0 ? order < 0 : a->id < b->id;
  };
  if (!std::ranges::is_sorted(sorted, by_name)) std::ranges::sort(sorted, by_name);
  nodes_.reserve(sorted.size());
  by_name_.reserve(sorted.size());
  usable_ = none_ = Bitmap(sorted.size());
  std::size_t cores_max = 1;
  for (const model::Node* node : sorted) {
    if (const std::size_t soon = nodes_.size() + kFetchAhead; soon < sorted.size()) prefetch(*sorted[soon]);
    nodes_.push_back(make_info(*node, view.settings));
    cores_max = std::max<std::size_t>(cores_max, nodes_.back().core_count());
    if (by_id_.size() <= node->id) by_id_.resize(node->id + 1, kNoNode);
    const auto index = static_cast<NodeIndex>(nodes_.size() - 1);
    by_id_[node->id] = index;
    by_name_.emplace(node->config.name, index);
    if (nodes_.back().usable) usable_.set(index);
    const auto same_kind = std::ranges::find_if(kinds_, [&](NodeIndex other) {
      const NodeInfo &a = nodes_[other], &b = nodes_.back();
      return std::tuple(a.sockets, a.cores, a.cpus_per_core) == std::tuple(b.sockets, b.cores, b.cpus_per_core);
    });
    nodes_.back().kind = static_cast<std::uint32_t>(same_kind - kinds_.begin());
    if (same_kind == kinds_.end()) kinds_.push_back(index);
  }
  words_ = (cores_max + 63) / 64;
  cores_.assign(size() * words_, 0);
  std::set<std::array<std::uint64_t, 5>> models;
  for (NodeIndex i = 0; i < size(); ++i) {
    Cores cores{cores_.data() + i * words_, words_};
    for (std::size_t core = 0; core < nodes_[i].core_count(); ++core) set(cores, core);
    keep_system_cores(i, sorted[i]->config);
    const NodeInfo& node = nodes_[i];
    if (models.insert({node.kind, node.threads, node.cpus, node.real_memory_mib, node.tmp_disk_mib}).second) models_.push_back(i);
  }
  find_twins(sorted);
}

void Cluster::weigh(const View& view) {
  weigh_power(view, nodes_);
  weight_changes_ = Bitmap(size());
  for (NodeIndex i = 1; i < size(); ++i)
    if (nodes_[i].weight != nodes_[i - 1].weight) weight_changes_.set(i);
}

void Cluster::find_twins(const std::vector<const model::Node*>& nodes) {
  for (NodeIndex i = 1; i < size(); ++i) {
    const NodeInfo& before = nodes_[i - 1];
    NodeInfo& node = nodes_[i];
    const bool same = node.kind == before.kind && node.threads == before.threads && node.cpus == before.cpus &&
                      node.memory_mib == before.memory_mib && std::ranges::equal(cores(i), cores(i - 1)) &&
                      nodes[i]->config.gres == nodes[i - 1]->config.gres && node.gpu_cores == before.gpu_cores &&
                      nodes[i]->gres_reported == nodes[i - 1]->gres_reported &&
                      node.gpus_out_of_service == before.gpus_out_of_service;
    node.twin = same ? before.twin : i;
  }
}

void Cluster::keep_system_cores(NodeIndex index, const model::NodeConfig& config) {
  NodeInfo& info = nodes_[index];
  const Cores cores{cores_.data() + index * words_, words_};
  const Bitmap kept = model::system_cpus(config, spec_cores_first_);
  kept.for_each([&](std::size_t cpu) { clear(cores, cpu / info.cpus_per_core); });
  info.cpus = static_cast<std::uint16_t>(info.cpus - std::min<std::size_t>(kept.count(), info.cpus));
  info.cores_per_gpu = config.restricted_cores_per_gpu;
  if (auto restricted = model::restricted_cores(config, info.gres, spec_cores_first_))
    info.gpu_cores = std::move(*restricted);
}

void Cluster::add_features(const View& view) {
  view.nodes.for_each([&](std::uint64_t, const std::shared_ptr<const model::Node>& node) {
    if (node->removed) return true;
    const auto add = [&](auto& to, std::string_view name) {
      auto found = to.find(name);
      if (found == to.end()) found = to.emplace(std::string(name), Bitmap(size())).first;
      found->second.set(by_id_[node->id]);
    };
    if (view.settings.extra_constraints && !node->extra.empty())
      extras_[by_id_[node->id]] = parse_node_extra(node->extra).value_or(NodeExtra());
    const model::FeatureRule& rule = view.settings.features;
    const bool as_configured = node->features_active.empty();
    for_each_item(as_configured ? node->config.features : node->features_active, [&](std::string_view name) {
      if (!rule.changes(name) || !(as_configured || node->asleep())) add(features_, name);
    });
    if (rule.enabled())
      for_each_item(node->config.features, [&](std::string_view name) {
        if (rule.changes(name)) add(changeable_, name);
      });
    return true;
  });
}

NodeIndex Cluster::index_of(std::string_view name) const {
  const auto found = by_name_.find(std::string(name));
  return found == by_name_.end() ? kNoNode : found->second;
}

Bitmap Cluster::with_extra(std::string_view constraints) const {
  Bitmap nodes(size());
  for (const auto& [index, extra] : extras_)
    if (meets_extra_constraints(constraints, extra).value_or(false)) nodes.set(index);
  return nodes;
}

const Bitmap& Cluster::with_feature(std::string_view feature) const {
  const auto found = features_.find(feature);
  return found == features_.end() ? none_ : found->second;
}

const Bitmap& Cluster::able_to_have(std::string_view feature) const {
  const auto found = changeable_.find(feature);
  return found == changeable_.end() ? with_feature(feature) : found->second;
}

std::size_t Cluster::partition_index(std::string_view name) const {
  const auto found = std::ranges::find_if(partitions_, [&](const auto& p) { return p.config->name == name; });
  return static_cast<std::size_t>(found - partitions_.begin());
}

std::string Cluster::hostlist(const Bitmap& nodes) const {
  std::vector<std::string> names;
  names.reserve(nodes.count());
  nodes.for_each([&](std::size_t i) { names.push_back(nodes_[i].name); });
  return compress_hosts(names);  // the nodes are in that order
}

Result<Bitmap> Cluster::nodes_of(std::string_view hostlist) const {
  FLURM_TRY(const std::vector<std::string> names, expand_hosts(hostlist));
  Bitmap nodes(size());
  for (const std::string& name : names) {
    const NodeIndex index = index_of(name);
    if (index == kNoNode) return fail(Errc::invalid_node_name, "unknown node {}", name);
    nodes.set(index);
  }
  return nodes;
}

Usage::Usage(const Cluster& cluster)
    : cluster_(&cluster),
      words_(cluster.words()),
      nodes_(cluster.size()),
      busy_(cluster.size() * cluster.words()),
      by_partition_(cluster.partitions().size()) {
  counts_partitions_ = std::ranges::any_of(cluster.partitions(), [](const PartitionInfo& partition) {
    return partition.config->max_share > 1 || partition.config->max_cpus_per_node != kInfinite32 ||
           partition.config->max_cpus_per_socket != kInfinite32;
  });
}

void add_use(NodeUse& use, Cores busy, const Holding& holding, const Share& share) {
  use.only_user = use.jobs == 0 || use.only_user == holding.user ? holding.user : kInfinite32;
  ++use.jobs;
  use.label = holding.label;
  use.memory_mib += share.memory_mib;
  if (holding.sharing != Sharing::row) ++use.unshared_jobs;
  if (holding.suspended)
    ++use.suspended_jobs;
  else if (holding.whole_node || holding.sharing == Sharing::exclusive)
    ++use.exclusive_jobs;
  if (holding.whole_units) ++use.unit_jobs;
  if (holding.user_exclusive) use.user = use.user == kNoVal32 || use.user == holding.user ? holding.user : kInfinite32;
  for (std::size_t w = 0; w < share.cores.size() && w < busy.size(); ++w) busy[w] |= share.cores[w];
  use.gres.insert(use.gres.end(), share.gres.begin(), share.gres.end());
}

void Usage::add(const Holding& holding) {
  for (const Share& share : holding.shares) {
    add_to_node(holding, share);
    added_.push_back(share.node);
  }
  if (holding.user_exclusive) count_owner(true);
  if (holding.whole_units) count_unit_holder(true);
  if (counts_partitions_) add_to_partition(holding);
}

void Usage::follow(const Usage& other, const Bitmap& changed) {
  const auto take = [&](std::size_t i) {
    const auto node = static_cast<NodeIndex>(i);
    nodes_[node] = other.nodes_[node];
    std::ranges::copy(other.busy(node), busy(node).begin());
  };
  changed.for_each(take);
  std::ranges::for_each(added_, take);
  added_ = other.added_;
  owners_ = other.owners_;
  unit_holders_ = other.unit_holders_;
  if (counts_partitions_) by_partition_ = other.by_partition_;
}

void Usage::clear(NodeIndex node) {
  nodes_[node] = {};
  std::ranges::fill(busy(node), 0);
}

void Usage::clear_partitions() { by_partition_.assign(by_partition_.size(), {}); }

void Usage::add_to_partition(const Holding& holding) {
  if (holding.partition >= by_partition_.size() || holding.shares.empty()) return;
  PartitionUse& use = by_partition_[holding.partition];
  if (use.busy.empty()) use.busy.assign(busy_.size(), 0);
  for (const Share& share : holding.shares)
    for (std::size_t w = 0; w < share.cores.size() && w < words_; ++w)
      use.busy[share.node * words_ + w] |= share.cores[w];
  if (cluster_->partitions()[holding.partition].config->max_share > 1) add_to_row(use, holding);
}

/// The first row without an overlap; else a new one.
void Usage::add_to_row(PartitionUse& use, const Holding& holding) {
  const auto overlaps = [&](const std::vector<Word>& row) {
    for (const Share& share : holding.shares)
      for (std::size_t w = 0; w < share.cores.size() && w < words_; ++w)
        if (row[share.node * words_ + w] & share.cores[w]) return true;
    return false;
  };
  auto row = std::ranges::find_if_not(use.rows, overlaps);
  if (row == use.rows.end()) row = use.rows.insert(row, std::vector<Word>(busy_.size()));
  for (const Share& share : holding.shares)
    for (std::size_t w = 0; w < share.cores.size() && w < words_; ++w)
      (*row)[share.node * words_ + w] |= share.cores[w];
}

const Word* Usage::busy_by(std::size_t partition, NodeIndex node) const {
  const auto& busy = by_partition_[partition].busy;
  return busy.empty() ? nullptr : busy.data() + node * words_;
}

ConstCores Usage::row(std::size_t partition, std::size_t row, NodeIndex node) const {
  return {by_partition_[partition].rows[row].data() + node * words_, words_};
}

bool Usage::shared_here(NodeIndex node, std::size_t except) const {
  for (std::size_t p = 0; p < by_partition_.size(); ++p) {
    const std::uint16_t rows = cluster_->partitions()[p].config->max_share & ~model::kShareForce;
    if (p == except || rows < 2 || by_partition_[p].rows.empty()) continue;
    const Word* busy = busy_by(p, node);
    if (std::any_of(busy, busy + words_, [](Word word) { return word != 0; })) return true;
  }
  return false;
}

Holding holding_of(const model::Job& job, const Cluster& cluster) {
  Holding held;
  if (!job.allocation) return held;
  const std::string_view names = job.partition;
  held.partition = cluster.partition_index(names.substr(0, names.find(',')));
  held.user = job.request->user_id;
  held.label = label_number(*job.request, cluster.mcs_select());
  held.whole_node = job.allocation->whole_node;
  if (held.partition < cluster.partitions().size()) {
    const model::Partition& partition = *cluster.partitions()[held.partition].config;
    const bool asked = job.request->shared == 1 && partition.max_share > 1;
    if (partition.max_share == 0)
      held.sharing = Sharing::exclusive;
    else if ((partition.max_share & model::kShareForce) || asked)
      held.sharing = Sharing::row;
    held.user_exclusive = job.request->shared == 2 || (partition.flags & model::partition_flag::exclusive_user);
    held.whole_units =
        job.request->shared == job_shared::topo || (partition.flags & model::partition_flag::exclusive_topo);
  }
  const bool cleaning_up = job.state.completing();
  // One that a person suspended leaves its cores to others until it goes on, and keeps memory and devices.
  // Source: slurm 22.05 src/plugins/select/cons_tres/select_cons_tres.c select_p_job_suspend().
  held.suspended = job.state.suspended() && !job.waits_turn;
  std::vector<model::NodeId> cleaning = job.completing_nodes;
  std::ranges::sort(cleaning);
  held.shares.reserve(cleaning_up ? cleaning.size() : job.allocation->shares.size());
  for (const model::NodeShare& share : job.allocation->shares) {
    if (cleaning_up && !std::ranges::binary_search(cleaning, share.node)) continue;
    const NodeIndex index = cluster.index_of(share.node);
    if (index == kNoNode) continue;
    held.shares.push_back({index, share.cpus, share.memory_mib, CoreSet(share.cores), share.gres});
    // An epilog may clear all that the user has on the node, or find the node sick.
    // Source: slurm 26.05 src/slurmctld/node_scheduler.c _pick_best_nodes().
    if (cleaning_up && cluster.node(index).has_epilog) held.whole_node = true;
    if (!held.suspended) continue;
    held.shares.back().cpus = 0;
    held.shares.back().cores = {};
  }
  return held;
}

}  // namespace flurm::sched
