// devices/monitor.cpp — takes readings at an interval, and sums up energy across restarts of this program.
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <tuple>

#include "devices/tasks.hpp"

namespace flurm::devices {
namespace {

/// Over a longer gap, two readings of power say nothing about the energy.
constexpr std::uint64_t kGapMaxMs = 600'000;

Result<exec::DeviceReadings> take_readings(std::unique_ptr<Driver>& driver, const exec::DeviceRequest& request) {
  if (!driver) {
    FLURM_TRY(driver, open_driver(request));
  }
  FLURM_TRY(exec::DeviceReadings readings, driver->read());
  readings.taken_ms = std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  readings.expires_ms = readings.taken_ms + (std::uint64_t{request.interval_s} + request.timeout_s) * 1000;
  readings.extrapolates = request.extrapolates;
  return readings;
}

}  // namespace

void add_energy(exec::DeviceReadings& now, const exec::DeviceReadings& before) {
  const bool follows = before.taken_ms <= now.taken_ms && now.taken_ms < before.expires_ms + kGapMaxMs;
  for (const exec::DeviceReading& last : before.devices) {
    auto device = std::ranges::find(now.devices, last.name, &exec::DeviceReading::name);
    if (device == now.devices.end()) device = now.devices.insert(device, {.name = last.name});
    device->energy_mj = last.energy_mj;
    if (last.counter_mj != 0 && device->counter_mj >= last.counter_mj)
      device->energy_mj += device->counter_mj - last.counter_mj;
    else if (follows && last.has_energy && device->has_energy)
      device->energy_mj += (last.power_mw + device->power_mw) / 2 * (now.taken_ms - before.taken_ms) / 1000;
  }
}

void monitor(const exec::DeviceRequest& request, int daemon) {
  exec::DeviceReadings last = exec::load_readings(request.file);
  std::unique_ptr<Driver> driver;
  pollfd closed{.fd = daemon};
  do {
    alarm(driver ? request.timeout_s : std::max(request.timeout_s, request.first_timeout_s));
    if (auto readings = take_readings(driver, request)) {
      add_energy(*readings, last);
      last = std::move(*readings);
    } else {
      last.error = readings.error().text;
      driver.reset();
    }
    std::ignore = exec::store_readings(request.file, last);  // the daemon notices when they expire
    alarm(0);
  } while (poll(&closed, 1, static_cast<int>(request.interval_s * 1000)) <= 0);
  alarm(request.timeout_s);
}

}  // namespace flurm::devices
