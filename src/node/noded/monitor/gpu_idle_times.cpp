// noded/monitor/gpu_idle_times.cpp — see gpu_idle_times.hpp.
#include "noded/monitor/gpu_idle_times.hpp"

#include <algorithm>

namespace flurm::noded {

void GpuIdleTimes::add(const exec::DeviceReadings& readings, std::uint64_t now_ms, std::uint64_t gap_max_ms) {
  const bool continues = readings.taken_ms >= last_ms_ && readings.taken_ms - last_ms_ <= gap_max_ms;
  std::map<std::string, std::uint64_t> idle;
  is_measured_ = false;
  for (const exec::DeviceReading& device : readings.devices) {
    if (!readings.is_current(now_ms) || !readings.error.empty() || !device.has_utilization) continue;
    is_measured_ = true;
    const auto known = idle_since_ms_.find(device.name);
    if (!device.is_busy)
      idle[device.name] = continues && known != idle_since_ms_.end() ? known->second : readings.taken_ms;
  }
  idle_since_ms_ = std::move(idle);
  last_ms_ = readings.taken_ms;
}

std::vector<std::uint32_t> GpuIdleTimes::of(const GresKind& gpus) const {
  std::vector<std::uint32_t> idle_s(is_measured_ ? gpus.counts.size() : 0);
  for (const GresDevice& device : gpus.devices)
    if (const auto known = idle_since_ms_.find(device.path);
        known != idle_since_ms_.end() && device.index < idle_s.size())
      idle_s[device.index] = static_cast<std::uint32_t>((last_ms_ - known->second) / 1000);
  return idle_s;
}

}  // namespace flurm::noded
