// sched/explain/free_resources.cpp — see free_resources.hpp.
#include "sched/explain/free_resources.hpp"

#include <algorithm>
#include <bit>
#include <set>

#include "model/divided_devices.hpp"

namespace flurm::sched {
namespace {

/// A GPU of which a job has shards is not free, and nor is one that is out of service.
std::uint64_t closed_gpus(const NodeInfo& node, const model::GresPool& pool, const std::string& type,
                          const NodeUse& use) {
  std::set<std::uint32_t> closed = model::divided_devices(use.gres);
  for (const std::uint32_t gpu : node.gpus_out_of_service)
    if (std::ranges::count(model::gpu_numbers(use.gres), gpu) == 0) closed.insert(gpu);
  std::uint64_t count = 0;
  for (const std::uint32_t device : closed)
    count += pool.types.size() < 2 ||
                     std::ranges::any_of(
                         pool.groups,
                         [&](const model::GresGroup& group) {
                           return group.type == type && device >= group.first && device < group.first + group.devices;
                         })
                 ? 1
                 : 0;
  return count;
}

void add_free_gres(const NodeInfo& node, const model::GresPool& pool, const NodeUse& use, FreeResources& free) {
  const std::vector<model::GresType> untyped{{"", pool.count}};
  for (const model::GresType& type : pool.types.empty() ? untyped : pool.types) {
    std::uint64_t left = use.exclusive_jobs == 0 ? type.count : 0;
    for (const model::GresShare& held : use.gres)
      if (held.name == pool.name && (pool.types.size() < 2 || held.type == type.name))
        left -= std::min(left, held.used_up());
    if (pool.name == "gpu") left -= std::min(left, closed_gpus(node, pool, type.name, use));
    for (const model::GresGroup& group : pool.groups)
      if (pool.shared && !node.is_in_service(pool, group.first) && (pool.types.size() < 2 || group.type == type.name))
        left -= std::min(left, group.count - model::shares_in_use(use.gres, {.name = pool.name}, group.first));
    free.gres[{pool.name, type.name}] += left;
  }
}

}  // namespace

std::uint64_t FreeResources::gres_count(const std::string& name, const std::string& type) const {
  std::uint64_t sum = 0;
  for (const auto& [kind, count] : gres) sum += kind.first == name && (type.empty() || kind.second == type) ? count : 0;
  return sum;
}

FreeResources free_resources(const Cluster& cluster, const Usage& usage, const Bitmap& nodes) {
  FreeResources free{.nodes = nodes.count()};
  nodes.for_each([&](std::size_t i) {
    const auto index = static_cast<NodeIndex>(i);
    const NodeInfo& node = cluster.node(index);
    const NodeUse& use = usage.at(index);
    for (std::size_t word = 0; word < cluster.words() && use.exclusive_jobs == 0; ++word)
      free.cpus += static_cast<std::uint64_t>(std::popcount(cluster.cores(index)[word] & ~usage.busy(index)[word])) *
                   node.cpus_per_core;
    const std::uint64_t memory_mib =
        use.exclusive_jobs == 0 ? node.memory_mib - std::min(node.memory_mib, use.memory_mib) : 0;
    free.memory_mib += memory_mib;
    free.node_memory_mib = std::max(free.node_memory_mib, memory_mib);
    free.idle_nodes += usage.idle(index) ? 1U : 0U;
    for (const model::GresPool& pool : node.gres) add_free_gres(node, pool, use, free);
  });
  return free;
}

}  // namespace flurm::sched
