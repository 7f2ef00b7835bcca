// sched/select/shard_packing.cpp — see shard_packing.hpp.
#include "sched/select/shard_packing.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <optional>
#include <tuple>

#include "sched/select/gres.hpp"

namespace flurm::sched {
namespace {

/// What is free on a node.
struct Leftover {
  NodeIndex node = 0;
  double cpus = 0;
  std::vector<double> gpus{};  ///< the free fraction of each
  double shares_per_gpu = 1;

  double free_gpus() const { return std::accumulate(gpus.begin(), gpus.end(), 0.0); }
  double waste(double gpus_per_cpu) const {
    double partly_used = 0;
    for (const double each : gpus) partly_used += each < 1 ? each : 0;
    return partly_used + std::max(free_gpus() - cpus * gpus_per_cpu, 0.0);
  }
  /// From the fullest GPU that has so much.
  bool take(double fraction) {
    const auto best =
        std::ranges::min_element(gpus, {}, [&](double each) { return each + 1e-9 >= fraction ? each : 2; });
    if (best == gpus.end() || *best + 1e-9 < fraction) return false;
    *best = std::max(*best - fraction, 0.0);
    return true;
  }
};

Leftover leftover_of(const Cluster& cluster, const Usage& usage, NodeIndex node) {
  const NodeInfo& info = cluster.node(node);
  Leftover left{node};
  for (std::size_t word = 0; word < cluster.words(); ++word)
    left.cpus += count_bits(cluster.cores(node)[word] & ~usage.busy(node)[word]) * info.cpus_per_core;
  const auto pool = std::ranges::find_if(info.gres, [](const auto& each) { return each.shared && each.devices != 0; });
  if (pool == info.gres.end()) return left;
  for (const model::GresGroup& group : pool->groups) {
    left.shares_per_gpu = static_cast<double>(std::max<std::uint64_t>(group.count, 1));
    left.gpus.push_back(static_cast<double>(free_shares(info, *pool, group, usage.at(node))) / left.shares_per_gpu);
  }
  return left;
}

/// None if the job does not fit.
std::optional<Leftover> after_placing(Leftover left, const Demand& demand) {
  double cpus = demand.min_cpus;
  for (const model::GresRequest& wish : demand.gres) {
    const std::uint64_t count = std::max({wish.per_job, wish.per_node, wish.per_task * std::max(demand.tasks, 1U)});
    cpus = std::max(cpus, static_cast<double>(count * wish.cpus_each));
    if (model::is_shared_gres(wish.name) && !left.take(static_cast<double>(count) / left.shares_per_gpu)) return {};
    for (std::uint64_t i = 0; wish.name == "gpu" && !left.gpus.empty() && i < count; ++i)
      if (!left.take(1)) return {};
  }
  left.cpus -= cpus;
  return left.cpus >= 0 ? std::optional(std::move(left)) : std::nullopt;
}

}  // namespace

bool may_be_packed(const Demand& d) {
  return d.min_nodes == 1 && d.wanted_nodes == 1 && !d.whole_node && !d.spread && !d.least_loaded &&
         !d.least_loaded_device && d.sharing == Sharing::cores && d.unit != Unit::node;
}

std::vector<NodeIndex> least_waste_first(const Cluster& cluster, const Usage& usage, const Demand& demand,
                                         const Bitmap& nodes) {
  std::vector<Leftover> all;
  double used_cpus = 0, used_gpus = 0;
  bool has_shared_gpus = false;
  nodes.for_each([&](std::size_t node) {
    const Leftover& left = all.emplace_back(leftover_of(cluster, usage, static_cast<NodeIndex>(node)));
    if (left.gpus.empty()) return;
    has_shared_gpus = true;
    used_cpus += cluster.node(left.node).cpus - left.cpus;
    used_gpus += static_cast<double>(left.gpus.size()) - left.free_gpus();
  });
  if (!has_shared_gpus) return {};
  const double gpus_per_cpu = used_cpus > 0 ? used_gpus / used_cpus : 1;
  std::vector<std::tuple<std::uint32_t, std::int64_t, double, NodeIndex>> ranks;
  for (const Leftover& left : all)
    if (const auto after = after_placing(left, demand))
      ranks.emplace_back(cluster.node(left.node).weight,
                         std::llround(1e6 * (after->waste(gpus_per_cpu) - left.waste(gpus_per_cpu))),
                         after->free_gpus(), left.node);
  std::ranges::sort(ranks);
  std::vector<NodeIndex> order;
  order.reserve(ranks.size());
  for (const auto& rank : ranks) order.push_back(std::get<3>(rank));
  return order;
}

}  // namespace flurm::sched
