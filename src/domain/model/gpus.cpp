// model/gpus.cpp — see gpus.hpp.
#include "model/gpus.hpp"

#include <algorithm>

#include "model/node_health.hpp"

namespace flurm::model {

std::vector<std::string> gpu_types(std::string_view kinds, const Node& node) {
  std::vector<std::string> types;
  if (node.gres_reported.empty()) return types;
  for (const GresPool& pool : gres_pools(kinds, node.config.gres, node.gres_reported, node.core_count())) {
    if (pool.name != "gpu") continue;
    for (const GresGroup& group : pool.groups) types.insert(types.end(), group.devices, group.type);
  }
  return types;
}

GpuNumbers gpu_numbers(std::span<const GresShare> held) {
  GpuNumbers gpus;
  for (const GresShare& share : held)
    for (std::uint32_t device = 0; is_gpu_or_share(share.name) && device < share.device_count; ++device)
      if (has_device(share.devices, device)) gpus.push_back(device);
  std::ranges::sort(gpus);
  gpus.erase(std::ranges::unique(gpus).begin(), gpus.end());
  return gpus;
}

bool has_unit(std::span<const GresShare> held, std::uint32_t gpu) {
  return gpu == kWholeNode || std::ranges::binary_search(gpu_numbers(held), gpu);
}

GpuNumbers gpus_out_of_service(const Node& node) {
  GpuNumbers gpus;
  if (!node.health) return gpus;
  for (const GpuHealth& gpu : node.health->gpus)
    if (!gpu.is_in_service()) gpus.push_back(gpu.number);
  return gpus;
}

std::string gpu_list(std::span<const std::uint32_t> gpus) {
  std::vector<std::uint64_t> mask;
  for (const std::uint32_t gpu : gpus) set_device(mask, gpu);
  return device_list(mask);
}

std::string gpus_text(std::span<const std::uint32_t> gpus) {
  return (gpus.size() == 1 ? "GPU " : "GPUs ") + gpu_list(gpus);
}

}  // namespace flurm::model
