// exec/device_readings.hpp — what flurmdev last read from GPUs or from the BMC.
//
// It publishes them in a file, so that neither flurmnd nor a step ever waits for a driver. Steps of an earlier release
// keep reading that file: a new layout needs a new file name.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace flurm::exec {

inline constexpr const char *kGpuReadings = "/gpu_readings", *kIpmiReadings = "/ipmi_readings";

struct DeviceReading {
  std::string name;  ///< of a GPU, its device file
  bool has_energy = false;
  bool has_memory = false, has_utilization = false;  ///< whether `processes` accounts for this device
  bool is_busy = false;                              ///< with has_utilization: some process computes on it
  std::uint64_t energy_mj = 0;                       ///< never decreases
  std::uint64_t counter_mj = 0;                      ///< the device's own counter; 0: it has none
  std::uint64_t power_mw = 0;
};

/// A process may have several, which add up.
struct GpuProcess {
  std::uint32_t pid = 0;
  std::uint64_t memory_bytes = 0;
  std::uint32_t utilization = 0;  ///< percent of one GPU
};

struct DeviceReadings {
  std::uint64_t taken_ms = 0, expires_ms = 0;  ///< CLOCK_MONOTONIC
  bool extrapolates = false;                   ///< readers assume that the power has stayed the same since
  std::string error;                           ///< of the last attempt
  std::vector<DeviceReading> devices;
  std::vector<GpuProcess> processes;

  /// A reading from the future was taken before a reboot.
  bool is_current(std::uint64_t now_ms) const { return taken_ms <= now_ms + 10'000 && now_ms < expires_ms; }
};

/// Empty and expired if the file is missing or corrupt.
DeviceReadings load_readings(const std::string& file);
/// Errors: io.
Result<void> store_readings(const std::string& file, const DeviceReadings& readings);

}  // namespace flurm::exec
