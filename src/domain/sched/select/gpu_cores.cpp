// sched/select/gpu_cores.cpp — see gpu_cores.hpp.
#include "sched/select/gpu_cores.hpp"

#include <algorithm>

namespace flurm::sched {
namespace {

using model::is_gpu_or_share;

std::uint64_t cores_allowed(const NodeInfo& node, std::uint64_t gpus) {
  return std::min<std::uint64_t>(gpus, node.core_count()) * node.cores_per_gpu;
}

Bitmap all_gpu_cores(const NodeInfo& node) {
  Bitmap all(node.core_count());
  for (const Bitmap& of_group : node.gpu_cores) all |= of_group;
  return all;
}

bool requests_group(const Demand& demand, const model::GresGroup& group) {
  return std::ranges::any_of(demand.gres, [&](const model::GresRequest& request) {
    return is_gpu_or_share(request.name) && (request.type.empty() || request.type == group.type);
  });
}

std::uint32_t unallocated_gpus(const model::GresGroup& group, const NodeUse& use) {
  std::uint32_t unused = 0;
  for (std::uint32_t device = group.first; device < group.first + group.devices; ++device)
    unused += std::ranges::none_of(use.gres, [&](const model::GresShare& held) {
      return held.name == "gpu" && model::has_device(held.devices, device);
    });
  return unused;
}

/// The groups whose cores the job may use. If it needs several but not all of their GPUs, Slurm leaves out cores of the
/// first socket.
std::vector<std::size_t> group_order(const Demand& demand, const std::vector<model::GresGroup>& groups,
                                     const NodeUse& use, std::uint64_t gpus) {
  const bool takes_whole_gpus = std::ranges::count(demand.gres, "gpu", &model::GresRequest::name) != 0;
  std::vector<std::size_t> order;
  std::uint64_t found = 0;
  auto last = order.end();
  for (std::size_t i = 0; i < groups.size() && gpus != 0; ++i) {
    if (!requests_group(demand, groups[i])) continue;
    if (!order.empty() && groups[*last].cores == groups[i].cores)
      last = order.insert(last + 1, i);
    else
      last = order.insert(takes_whole_gpus && found < gpus ? order.begin() : order.end(), i);
    found += unallocated_gpus(groups[i], use);
  }
  return order;
}

}  // namespace

std::uint64_t gpus_of_offer(const Demand& demand, const NodeInfo& node, const Offer& offer) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < offer.gres.size(); ++i) {
    const model::GresRequest& request = demand.gres[i];
    if (!is_gpu_or_share(request.name)) continue;
    const std::uint64_t sockets = demand.sockets != 0 ? demand.sockets : node.sockets;
    std::uint64_t most = offer.gres[i];
    for (const std::uint64_t limit : {request.per_node, request.per_job, request.per_socket * sockets,
                                      request.per_task * (offer.cpus / demand.cpus_per_task)})
      if (limit != 0) most = std::min(most, limit);
    sum += most;
  }
  return sum;
}

void limit_gpu_cores(const Demand& demand, const NodeInfo& node, const NodeUse& use, std::uint64_t gpus, Cores free) {
  const auto& groups = std::ranges::find(node.gres, "gpu", &model::GresPool::name)->groups;
  Bitmap denied = all_gpu_cores(node);
  std::uint64_t left = cores_allowed(node, gpus);
  const std::vector<std::size_t> order = group_order(demand, groups, use, gpus);
  for (const bool only_unused : {true, false})
    for (const std::size_t i : order) {
      std::uint64_t here = only_unused ? std::min(left, cores_allowed(node, unallocated_gpus(groups[i], use))) : left;
      node.gpu_cores[i].for_each([&](std::size_t core) {
        if (here == 0 || !has(free, core) || !denied.test(core)) return;
        denied.clear(core);
        --here;
        --left;
      });
    }
  denied.for_each([&](std::size_t core) { clear(free, core); });
}

void exchange_gpu_cores(const NodeInfo& node, std::span<const model::GresShare> gres, ConstCores free, Cores cores) {
  const Bitmap restricted = all_gpu_cores(node);
  std::uint64_t allowed = 0, seen = 0;
  for (const model::GresShare& share : gres)
    if (is_gpu_or_share(share.name)) allowed += cores_allowed(node, share.count);
  std::size_t other = 0;
  restricted.for_each([&](std::size_t core) {
    if (!has(cores, core) || ++seen <= allowed) return;
    while (other < node.core_count() && (!has(free, other) || has(cores, other) || restricted.test(other))) ++other;
    if (other == node.core_count()) return;
    clear(cores, core);
    set(cores, other);
  });
}

}  // namespace flurm::sched
