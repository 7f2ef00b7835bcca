// noded/monitor/gpu_idle_times.hpp — for how long each GPU has been measured as idle, whichever process might use it.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "exec/device_readings.hpp"
#include "noded/resources/gres.hpp"

namespace flurm::noded {

class GpuIdleTimes {
 public:
  /// Readings that are missing, or more than `gap_max_ms` apart, count as use.
  void add(const exec::DeviceReadings& readings, std::uint64_t now_ms, std::uint64_t gap_max_ms);
  /// In seconds, by the controller's index; 0 for a GPU that is busy or not measured. Empty if none is measured.
  std::vector<std::uint32_t> of(const GresKind& gpus) const;

 private:
  std::map<std::string, std::uint64_t> idle_since_ms_;  // by device file
  std::uint64_t last_ms_ = 0;
  bool is_measured_ = false;
};

}  // namespace flurm::noded
