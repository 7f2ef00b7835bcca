// sched/select/gpu_cores.hpp — RestrictedCoresPerGPU in placement.
//
// A job may use that many restricted cores for each GPU, shard or MPS share that it gets on the node. A job that takes
// the whole node may use all.
#pragma once
#include <cstdint>
#include <span>

#include "sched/select/offer.hpp"

namespace flurm::sched {

inline bool restricts_cores(const Demand& demand, const NodeInfo& node) {
  return !node.gpu_cores.empty() && !demand.whole_node && demand.unit != Unit::node;
}

/// The most GPUs that the job takes if it accepts the offer.
std::uint64_t gpus_of_offer(const Demand& demand, const NodeInfo& node, const Offer& offer);

/// Removes from `free` the restricted cores beyond those of `gpus` GPUs. Those near unused GPUs are kept first.
void limit_gpu_cores(const Demand& demand, const NodeInfo& node, const NodeUse& use, std::uint64_t gpus, Cores free);

/// Once the devices are chosen: replaces surplus restricted cores in `cores` by others from `free`, if there are any.
void exchange_gpu_cores(const NodeInfo& node, std::span<const model::GresShare> gres, ConstCores free, Cores cores);

}  // namespace flurm::sched
