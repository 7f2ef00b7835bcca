// model/restricted_cores.cpp — see restricted_cores.hpp.
#include "model/restricted_cores.hpp"

#include <algorithm>

#include "model/system_cpus.hpp"

namespace flurm::model {

Result<std::vector<Bitmap>> restricted_cores(const NodeConfig& config, std::span<const GresPool> pools,
                                             bool spec_cores_first) {
  std::vector<Bitmap> out;
  const std::uint32_t per_gpu = config.restricted_cores_per_gpu;
  if (per_gpu == 0) return out;
  const auto gpus = std::ranges::find(pools, "gpu", &GresPool::name);
  if (gpus == pools.end() || gpus->groups.empty())
    return fail(Errc::einval, "RestrictedCoresPerGPU={} needs GPUs", per_gpu);
  const std::uint32_t cores = std::max(std::uint32_t{config.sockets} * config.cores, 1U);
  const std::size_t cpus_per_core = std::max(config.cpus / cores, 1U);
  const Bitmap system = system_cpus(config, spec_cores_first);
  Bitmap taken(cores);
  for (const GresGroup& group : gpus->groups) {
    Bitmap& own = out.emplace_back(cores);
    std::uint64_t lacking = std::uint64_t{per_gpu} * group.devices;
    for (std::uint32_t core = 0; core < cores && lacking > 0; ++core) {
      const bool is_near = group.cores.empty() || has_device(group.cores, core);
      if (!is_near || taken.test(core) || system.test(core * cpus_per_core)) continue;
      own.set(core);
      --lacking;
    }
    if (lacking > 0)
      return fail(Errc::einval, "RestrictedCoresPerGPU={}: GPU {} has too few cores", per_gpu, group.first);
    taken |= own;
  }
  return out;
}

}  // namespace flurm::model
