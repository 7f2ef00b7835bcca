// translate/gpu_tres.hpp — gres/gpumem and gres/gpuutil, which steps measure but never allocate.
#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "conf/options.hpp"
#include "model/step_usage.hpp"

namespace flurm::ctld {

/// Nodes may register before the accounting daemon has numbered these TRES. They therefore get fixed IDs, below those
/// that a database assigns, which are replaced in the step's accounting record.
struct GpuTres {
  std::uint32_t id_on_nodes;
  std::string_view name;
};
inline constexpr std::array<GpuTres, 2> kGpuTres{
    {{model::kGpuMemoryTres, "gres/gpumem"}, {model::kGpuUtilizationTres, "gres/gpuutil"}}};

/// As in Slurm since 23.02, gres/gpu in AccountingStorageTRES implies both.
inline std::string with_gpu_tres(std::string list) {
  for (const GpuTres& tres : kGpuTres)
    if (conf::has_option(list, "gres/gpu") && !conf::has_option(list, tres.name)) list.append(",").append(tres.name);
  return list;
}

}  // namespace flurm::ctld
