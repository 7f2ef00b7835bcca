// stepd/gpu_usage.cpp — see gpu_usage.hpp.
#include "stepd/gpu_usage.hpp"

#include <algorithm>

#include "exec/device_readings.hpp"

namespace flurm::stepd {
namespace {

void update_gauge(exec::Gauge& gauge, bool is_known, std::uint64_t value) {
  gauge.current = is_known ? value : kInfinite64;
  if (is_known && (gauge.peak == kInfinite64 || value > gauge.peak)) gauge.peak = value;
}

}  // namespace

void sample_gpus(const exec::StepLaunch& launch, const std::map<pid_t, std::size_t>& task_of,
                 std::span<exec::StepUsage* const> tasks, std::uint64_t now_ms) {
  const exec::DeviceReadings readings = exec::load_readings(launch.readings_directory + exec::kGpuReadings);
  bool has_memory = readings.is_current(now_ms), has_utilization = has_memory;
  for (const std::string& gpu : launch.devices.gpus) {
    const auto device = std::ranges::find(readings.devices, gpu, &exec::DeviceReading::name);
    has_memory &= device != readings.devices.end() && device->has_memory;
    has_utilization &= device != readings.devices.end() && device->has_utilization;
  }
  std::vector<exec::GpuProcess> sums(tasks.size());
  for (const exec::GpuProcess& process : readings.processes) {
    const auto task = task_of.find(static_cast<pid_t>(process.pid));
    if (task == task_of.end() || task->second >= sums.size()) continue;
    sums[task->second].memory_bytes += process.memory_bytes;
    sums[task->second].utilization += process.utilization;
  }
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    update_gauge(tasks[i]->gpu_memory, has_memory, sums[i].memory_bytes);
    update_gauge(tasks[i]->gpu_utilization, has_utilization, sums[i].utilization);
  }
}

}  // namespace flurm::stepd
