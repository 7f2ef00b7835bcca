// conf/frequencies.hpp — CPU governors, and the values of GpuFreqDef and --gpu-freq.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "conf/values.hpp"

namespace flurm::conf {

inline constexpr std::uint32_t kUserSpaceGovernor = 0x80800000;
inline constexpr Word kGovernors[] = {{"Conservative", 0x88000000}, {"OnDemand", 0x84000000},
                                      {"Performance", 0x82000000},  {"PowerSave", 0x81000000},
                                      {"SchedUtil", 0x80400000},    {"UserSpace", kUserSpaceGovernor}};

/// Its name in Linux; empty for any other number.
std::string kernel_governor(std::uint32_t governor);

struct GpuFrequency {
  std::uint32_t graphics = 0, memory = 0;  ///< MHz, or a level with the number that it has in --cpu-freq; 0: not given
  bool verbose = false;
};

/// "high,memory=877,verbose". Errors: einval.
Result<GpuFrequency> parse_gpu_frequency(std::string_view text, GpuFrequency defaults = {});

}  // namespace flurm::conf
