// sched/explain/free_resources.hpp — the sum of what no job holds on some nodes.
#pragma once
#include "sched/select/cluster.hpp"
#include "sched/types/offer.hpp"

namespace flurm::sched {

FreeResources free_resources(const Cluster& cluster, const Usage& usage, const Bitmap& nodes);

}  // namespace flurm::sched
