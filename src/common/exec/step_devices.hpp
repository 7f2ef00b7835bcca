// exec/step_devices.hpp — a step's GPUs and clock frequencies. Its supervisor keeps them for the next node daemon.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace flurm::codec {
class Archive;
}

namespace flurm::exec {

/// A frequency is a number or one of these levels, which have Slurm's values. 0 leaves the clock unchanged.
inline constexpr std::uint32_t kFrequencyLow = 0x80000001, kFrequencyMedium = 0x80000002, kFrequencyHigh = 0x80000003,
                               kFrequencyHighM1 = 0x80000004;

struct ClockSetting {
  std::uint32_t graphics_mhz = 0, memory_mhz = 0;         ///< of a GPU
  std::uint32_t min_khz = 0, max_khz = 0, fixed_khz = 0;  ///< of a CPU
  std::string governor;
  bool operator==(const ClockSetting&) const = default;
};

struct ClockClaim {
  std::vector<std::string> devices;  ///< device files of GPUs, or "cpu3"
  ClockSetting setting;
  bool verbose = false;
  bool operator==(const ClockClaim&) const = default;
};

struct StepDevices {
  std::vector<std::string> gpus;  ///< device files of those that it has, or has a part of
  bool samples_gpus = false;
  ClockClaim cpu_clocks, gpu_clocks;
  std::uint64_t sequence = 0;  ///< of two claims on a device, the later counts

  bool sets_clocks() const { return !cpu_clocks.devices.empty() || !gpu_clocks.devices.empty(); }
};

void fields(codec::Archive& ar, ClockSetting& m);
void fields(codec::Archive& ar, ClockClaim& m);
void fields(codec::Archive& ar, StepDevices& m);

}  // namespace flurm::exec
