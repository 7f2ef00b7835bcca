// model/restricted_cores.hpp — RestrictedCoresPerGPU: the cores of a node that only jobs with GPUs may use.
#pragma once
#include <span>
#include <vector>

#include "base/bitmap.hpp"
#include "base/result.hpp"
#include "model/node.hpp"

namespace flurm::model {

/// For each group of the gpu pool, its first nearby cores that are neither specialized nor another group's. Empty if
/// the node restricts none. Errors: einval, with the reason why the node is invalid.
/// Source: slurm 26.05 src/slurmctld/node_mgr.c _set_gpu_spec().
Result<std::vector<Bitmap>> restricted_cores(const NodeConfig& config, std::span<const GresPool> pools,
                                             bool spec_cores_first);

}  // namespace flurm::model
