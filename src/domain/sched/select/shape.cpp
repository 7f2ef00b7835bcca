// sched/select/shape.cpp — from a job's request to its shape.
#include "sched/select/shape.hpp"

#include <algorithm>
#include <map>

#include "base/hostlist.hpp"
#include "base/words.hpp"
#include "model/job_size.hpp"
#include "sched/select/gres.hpp"
#include "sched/select/topology.hpp"

namespace flurm::sched {
namespace {

/// Leaves the nodes whose hardware the job can use.
void keep_fit_nodes(Shape& shape, const Cluster& cluster) {
  const auto serves = [&](NodeIndex node) { return lack_of(shape.demand, cluster.node(node)) == Lack::nothing; };
  if (std::ranges::all_of(cluster.models(), serves)) return;
  model::NodeId last = 0;
  const Bitmap asked = shape.nodes;
  asked.for_each([&](std::size_t i) {
    const NodeInfo& node = cluster.node(static_cast<NodeIndex>(i));
    const Lack lack = lack_of(shape.demand, node);
    if (lack == Lack::nothing) return;
    shape.nodes.clear(i);
    if (shape.lack != Lack::nothing && node.id < last) return;
    shape.lack = lack;
    last = node.id;
  });
  if (shape.nodes.any()) shape.lack = Lack::nothing;
}

/// It gets the nodes that it names or none at all, so that no other needs a look.
bool has_named_nodes_alone(const Shape& shape) {
  const Demand& d = shape.demand;
  if (shape.required.size() == 0 || !shape.required.subset_of(shape.nodes) || !shape.counted.empty() || d.whole_units)
    return false;
  const bool one_task = d.wanted_nodes <= 1 && d.min_nodes <= 1 && d.tasks <= 1 && d.min_cpus <= d.cpus_per_task;
  return shape.required.any() && (shape.required.count() >= d.max_nodes || (one_task && any_node_has_gres(d)));
}

/// Source: slurm 26.05 src/plugins/node_features/helpers/node_features_helpers.c node_features_p_job_valid().
Result<void> add_boots(Shape& shape, const Constraint& constraint, const Cluster& cluster,
                       const model::FeatureRule& rule) {
  FLURM_TRY(const auto choices, constraint.choices());
  Bitmap any(cluster.size());
  shape.ready = any;
  for (const std::vector<std::string>& names : choices) {
    for (const std::string& list : rule.exclusive) {
      const auto asked = [&](std::string_view name) { return std::ranges::count(names, name) != 0; };
      if (std::ranges::count_if(split_names(list), asked) > 1)
        return fail(Errc::invalid_feature, "features {} are mutually exclusive", list);
    }
    Shape::Boot boot{.features = {}, .nodes = shape.nodes, .to_boot = {}};
    Bitmap ready = shape.nodes;
    for (const std::string& name : names) {
      boot.nodes &= cluster.able_to_have(name);
      ready &= cluster.with_feature(name);
      if (rule.changes(name)) boot.features += (boot.features.empty() ? "" : ",") + name;
    }
    boot.to_boot = boot.nodes;
    boot.to_boot.and_not(ready);
    any |= boot.nodes;
    shape.ready |= ready;
    shape.boots.push_back(std::move(boot));
  }
  shape.nodes = any | shape.ready;
  return {};
}

/// How often the list names each of its nodes, in the cluster's order. Empty unless that adds up to `tasks`.
Result<std::vector<std::uint32_t>> tasks_of_listed_nodes(const std::string& list, std::uint32_t tasks,
                                                         const Cluster& cluster) {
  FLURM_TRY(const auto names, expand_hosts(list));
  std::vector<std::uint32_t> out;
  if (names.size() != tasks) return out;
  std::map<std::string, std::uint32_t> by_name;
  for (const std::string& name : names) ++by_name[name];
  std::map<std::size_t, std::uint32_t> by_node;
  for (const auto& [name, mentions] : by_name) {
    FLURM_TRY(const Bitmap node, cluster.nodes_of(name));
    by_node[node.first()] += mentions;
  }
  out.reserve(by_node.size());
  for (const auto& [node, mentions] : by_node) out.push_back(mentions);
  return out;
}

/// The partition without the node limits that the request does not meet.
std::shared_ptr<const model::Partition> without_unmet_limits(const PartitionInfo& info, const model::JobRequest& r) {
  const auto exceeds = [&](std::uint32_t count) { return count != kNoVal32 && count > info.config->max_nodes; };
  const bool below = r.min_nodes < info.config->min_nodes, above = exceeds(r.min_nodes) || exceeds(r.max_nodes);
  if (!below && !above) return info.config;
  auto lifted = std::make_shared<model::Partition>(*info.config);
  if (below) lifted->min_nodes = 0;
  if (above) lifted->max_nodes = kInfinite32;
  return lifted;
}

Result<Shape> shape_with(const model::JobRequest& request, const std::string& features, std::size_t partition,
                         const Cluster& cluster, const model::Settings& settings, bool admitted) {
  const PartitionInfo& info = cluster.partitions()[partition];
  Shape shape;
  shape.partition = partition;
  const bool all_memory = request.pn_min_memory == 0 && info.nodes.any();
  shape.demand = make_demand(request, *(admitted ? without_unmet_limits(info, request) : info.config), settings,
                             all_memory ? cluster.node(static_cast<NodeIndex>(info.nodes.first())).memory_mib : 0);
  shape.nodes = info.nodes;
  if (settings.extra_constraints && request.extra_selects_nodes && !request.extra.empty())
    shape.nodes &= cluster.with_extra(request.extra);
  if (!request.exc_nodes.empty()) {
    FLURM_TRY(const std::vector<std::string> excluded, expand_hosts(request.exc_nodes));
    for (const std::string& name : excluded)  // the node may have been deleted since
      if (const NodeIndex index = cluster.index_of(name); index != kNoNode) shape.nodes.clear(index);
  }
  if (!request.req_nodes.empty() && request.any_of_nodes) {
    FLURM_TRY(const Bitmap named, cluster.nodes_of(request.req_nodes));
    shape.nodes &= named;
  } else if (!request.req_nodes.empty()) {
    FLURM_TRY(shape.required, cluster.nodes_of(request.req_nodes));
    if (shape.demand.contiguous && shape.required.any())
      shape.required.set_range(shape.required.first(), shape.required.last());
    const auto count = static_cast<std::uint32_t>(shape.required.count());
    shape.demand.min_nodes = std::max(shape.demand.min_nodes, count);
    shape.demand.wanted_nodes = std::max(shape.demand.wanted_nodes, count);
    shape.demand.min_cpus = std::max(shape.demand.min_cpus, count);
    if (model::lists_nodes_of_tasks(request)) {
      FLURM_TRY(auto tasks, tasks_of_listed_nodes(request.req_nodes.str(), shape.demand.tasks, cluster));
      if (tasks.size() == count && shape.demand.min_nodes == count) shape.demand.listed_tasks = std::move(tasks);
    }
  }
  if (!features.empty()) {
    FLURM_TRY(const Constraint constraint, Constraint::parse(features));
    const auto nodes_of = [&](std::string_view feature) { return cluster.with_feature(feature); };
    const auto changes = [&](const std::string& name) { return settings.features.changes(name); };
    if (settings.features.enabled() && std::ranges::any_of(constraint.names(), changes)) {
      FLURM_TRY_VOID(add_boots(shape, constraint, cluster, settings.features));
    } else {
      shape.nodes = constraint.nodes(shape.nodes, nodes_of);
    }
    shape.alternatives = constraint.alternatives(nodes_of);
    shape.counted = constraint.counted(nodes_of);
    shape.counted_apart = constraint.counted_apart();
  }
  keep_fit_nodes(shape, cluster);
  if (has_named_nodes_alone(shape)) shape.nodes = shape.required;
  FLURM_TRY(shape.licenses, model::parse_licenses(request.licenses));
  for (const model::ResourceHierarchy& hierarchy : settings.resources)
    if (auto wanted = shape.licenses.extract(hierarchy.name); wanted && wanted.mapped() != 0)
      shape.hierarchical.insert(std::move(wanted));
  return shape;
}

std::shared_ptr<const Shape> without_boots(Shape shape) {
  shape.may_boot = false;
  if (shape.anywhere) shape.anywhere = without_boots(*shape.anywhere);
  return std::make_shared<const Shape>(std::move(shape));
}

}  // namespace

Result<Shape> make_shape(const model::JobRequest& request, std::size_t partition, const Cluster& cluster,
                         const model::Settings& settings, bool admitted) {
  FLURM_TRY(Shape shape, shape_with(request, request.features, partition, cluster, settings, admitted));
  if (request.req_switch != 0 && cluster.partitions()[partition].topology->has_switches()) {
    shape.anywhere = std::make_shared<const Shape>(shape);
    shape.demand.leaf_switches_max = request.req_switch;
  }
  if (!shape.boots.empty()) shape.unbooted = without_boots(shape);
  if (request.prefer.empty()) return shape;
  FLURM_TRY(Shape preferred, shape_with(request, request.prefer, partition, cluster, settings, admitted));
  shape.preferred = without_boots(std::move(preferred));  // a preference is not worth a reboot
  return shape;
}

Shape shape_within(Shape shape, const Bitmap& nodes) {
  shape.nodes &= nodes;
  for (Bitmap& alternative : shape.alternatives) alternative &= nodes;
  for (Shape::Boot& boot : shape.boots) boot.nodes &= nodes;
  if (shape.ready.size() != 0) shape.ready &= nodes;
  for (auto* variant : {&shape.unbooted, &shape.anywhere, &shape.preferred})
    if (*variant) *variant = std::make_shared<const Shape>(shape_within(**variant, nodes));
  return shape;
}

}  // namespace flurm::sched
