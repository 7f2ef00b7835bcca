// sched/select/shard_packing.hpp — ShardPlacement=pack: the nodes on which a job wastes least of the shared GPUs.
//
// A node wastes the rest of each GPU that is partly in use, and the GPUs for which it has no CPUs left.
#pragma once
#include <vector>

#include "sched/select/cluster.hpp"

namespace flurm::sched {

/// It takes a part of one node, and nothing else says which.
bool may_be_packed(const Demand& demand);

/// Those of `nodes` that seem to have room, best first. Empty if none of `nodes` has shared GPUs.
std::vector<NodeIndex> least_waste_first(const Cluster& cluster, const Usage& usage, const Demand& demand,
                                         const Bitmap& nodes);

}  // namespace flurm::sched
