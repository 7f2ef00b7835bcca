// model/gpus.hpp — the GPUs of a node as single devices. Their numbers are those of IDX in `scontrol show -d`.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/gres.hpp"
#include "model/node.hpp"

namespace flurm::model {

/// In ascending order.
using GpuNumbers = std::vector<std::uint32_t>;

/// The kind is made of GPUs: it is gpu, shard or mps.
inline bool is_gpu_or_share(std::string_view name) { return name == "gpu" || is_shared_gres(name); }

/// The type of each GPU, by number. It is empty unless the node has reported device files. `kinds`: GresTypes.
std::vector<std::string> gpu_types(std::string_view kinds, const Node& node);

/// The GPUs of which `held`, on one node, has the whole or a share.
GpuNumbers gpu_numbers(std::span<const GresShare> held);

/// Whether `held` includes this unit of its node, which is a GPU or kWholeNode.
bool has_unit(std::span<const GresShare> held, std::uint32_t gpu);

/// Those that are drained or in quarantine.
GpuNumbers gpus_out_of_service(const Node& node);

/// "0-1,3"
std::string gpu_list(std::span<const std::uint32_t> gpus);
/// "GPU 2" or "GPUs 0-1,3"
std::string gpus_text(std::span<const std::uint32_t> gpus);

}  // namespace flurm::model
