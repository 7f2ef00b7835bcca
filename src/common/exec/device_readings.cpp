// exec/device_readings.cpp — see device_readings.hpp.
#include "exec/device_readings.hpp"

#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "exec/fd.hpp"

namespace flurm::exec {

static void fields(codec::Archive& ar, DeviceReading& m) {
  ar("name", m.name);
  ar("has_energy", m.has_energy);
  ar("has_memory", m.has_memory);
  ar("has_utilization", m.has_utilization);
  ar("is_busy", m.is_busy);
  ar("energy_mj", m.energy_mj);
  ar("counter_mj", m.counter_mj);
  ar("power_mw", m.power_mw);
}

static void fields(codec::Archive& ar, GpuProcess& m) {
  ar("pid", m.pid);
  ar("memory_bytes", m.memory_bytes);
  ar("utilization", m.utilization);
}

static void fields(codec::Archive& ar, DeviceReadings& m) {
  ar("taken_ms", m.taken_ms);
  ar("expires_ms", m.expires_ms);
  ar("extrapolates", m.extrapolates);
  ar("error", m.error);
  ar("devices", m.devices);
  ar("processes", m.processes);
}

DeviceReadings load_readings(const std::string& file) {
  constexpr std::size_t kSizeMax = 16U << 20;
  return codec::unpack<DeviceReadings>(read_file(file, kSizeMax).value_or(""), 1).value_or(DeviceReadings{});
}

Result<void> store_readings(const std::string& file, const DeviceReadings& readings) {
  return replace_file(file, codec::pack(readings, 1), 0600);
}

}  // namespace flurm::exec
