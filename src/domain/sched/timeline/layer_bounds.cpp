// sched/timeline/layer_bounds.cpp — see layer_bounds.hpp.
#include "sched/timeline/layer_bounds.hpp"

#include <algorithm>
#include <map>

namespace flurm::sched {
namespace {

using LayerMode = model::ResourceHierarchy::Mode;

/// A layer has enough for `room` of a job's nodes.
struct LayerRoom {
  std::vector<NodeIndex> nodes;
  std::uint64_t room = 0;
};

/// How many of `nodes` a job can have at most. That is exact for nested layers. One that crosses another is left out,
/// so the result is never too low.
std::uint64_t most_nodes_in_layers(std::vector<LayerRoom> layers, const Bitmap& nodes) {
  constexpr std::size_t kNoLayer = SIZE_MAX;
  for (LayerRoom& layer : layers) std::erase_if(layer.nodes, [&](NodeIndex node) { return !nodes.test(node); });
  std::ranges::stable_sort(layers, {}, [](const LayerRoom& layer) { return layer.nodes.size(); });
  std::vector<std::size_t> outermost(nodes.size(), kNoLayer);
  std::uint64_t most = nodes.count();
  for (std::size_t i = 0; i < layers.size(); ++i) {
    std::map<std::size_t, std::size_t> shared_nodes;
    for (const NodeIndex node : layers[i].nodes) ++shared_nodes[outermost[node]];
    std::uint64_t inside = 0;
    bool crosses = false;
    for (const auto& [inner, count] : shared_nodes) {
      inside += inner == kNoLayer ? count : layers[inner].room;
      crosses = crosses || (inner != kNoLayer && count != layers[inner].nodes.size());
    }
    if (crosses) continue;
    layers[i].room = std::min(layers[i].room, inside);
    most -= inside - layers[i].room;
    for (const NodeIndex node : layers[i].nodes) outermost[node] = i;
  }
  return most;
}

std::uint64_t fewest_nodes_needed(const Shape& shape, const Cluster& cluster, const Bitmap& nodes) {
  std::uint64_t cpus = 1;
  nodes.for_each(
      [&](std::size_t i) { cpus = std::max<std::uint64_t>(cpus, cluster.node(static_cast<NodeIndex>(i)).cpus); });
  return std::max<std::uint64_t>(least_nodes(shape.demand), (shape.demand.min_cpus + cpus - 1) / cpus);
}

bool may_have_enough(const Shape& shape, const Cluster& cluster, const model::ResourceHierarchy& hierarchy,
                     std::uint64_t count, Placer& placer) {
  Bitmap served(cluster.size()), too_small(cluster.size());
  std::vector<LayerRoom> rooms;
  for (const auto& layer : hierarchy.layers) {
    const Bitmap nodes = cluster.nodes_of(layer.nodes).value_or(Bitmap(cluster.size()));
    (layer.count < count ? too_small : served) |= nodes;
    if (hierarchy.mode != LayerMode::per_node || layer.count / count >= nodes.count()) continue;
    if (shape.required.size() != 0 && shape.required.count_and(nodes) > layer.count / count) return false;
    LayerRoom& room = rooms.emplace_back(LayerRoom{.room = layer.count / count});
    nodes.for_each([&](std::size_t node) { room.nodes.push_back(static_cast<NodeIndex>(node)); });
  }
  if (hierarchy.mode != LayerMode::one_layer) served.and_not(too_small);
  served &= shape.nodes;
  return placer.possible(shape, served) &&
         fewest_nodes_needed(shape, cluster, served) <= most_nodes_in_layers(std::move(rooms), served);
}

}  // namespace

Result<void> check_layer_counts(const Shape& shape, const Cluster& cluster, model::ResourceHierarchies all,
                                Placer& placer) {
  for (const auto& [name, count] : shape.hierarchical)
    if (!may_have_enough(shape, cluster, *model::find_hierarchy(all, name), count, placer))
      return fail(Errc::requested_node_config_unavailable, "the layers of {} can never give {} to the job's nodes",
                  name, count);
  return {};
}

}  // namespace flurm::sched
