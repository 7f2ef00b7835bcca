// sched/explain/gpus_out_of_service.hpp — names the drained and quarantined GPUs for which a job may be waiting.
#pragma once
#include <string>

#include "sched/select/shape.hpp"
#include "sched/types/plan.hpp"

namespace flurm::sched {

/// The shape's nodes that have such a GPU; none if it requests no GPU.
Bitmap nodes_lacking_gpus(const Cluster& cluster, const Shape& shape);

/// "GPU 2 of n3: ECC errors; GPU 0 of n7: in quarantine"
std::string gpus_out_of_service_text(const Cluster& cluster, const View& view, const Bitmap& nodes);

}  // namespace flurm::sched
