// devices/driver.hpp — one interface to the vendors' libraries and the kernel's files. Any call may hang.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "exec/device_readings.hpp"
#include "exec/device_requests.hpp"

namespace flurm::devices {

/// Errors: io; not_supported for what a driver cannot do.
class Driver {
 public:
  Driver() = default;
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;
  virtual ~Driver() = default;

  virtual Result<void> open() { return {}; }
  virtual std::vector<exec::DetectedGpu> detect(exec::DeviceResponse& /*problems*/) { return {}; }
  /// Devices and processes, without `energy_mj`.
  virtual Result<exec::DeviceReadings> read() { return fail(Errc::not_supported, "the driver has no readings"); }

  /// The name for the calls below. Devices that share a clock have the same one.
  virtual std::string clock_of(const std::string& device) { return device; }
  /// The state before any change.
  virtual exec::ClockSetting save_clocks(const std::string& /*clock*/) { return {}; }
  /// Returns the frequencies that were set.
  virtual Result<exec::ClockSetting> set_clocks(const std::string& /*clock*/, const exec::ClockSetting& /*requested*/,
                                                const exec::ClockSetting& /*saved*/) {
    return fail(Errc::not_supported, "the driver cannot set clocks");
  }
  virtual Result<void> reset_clocks(const std::string& /*clock*/, const exec::ClockSetting& /*saved*/) { return {}; }
};

std::unique_ptr<Driver> make_nvml();
std::unique_ptr<Driver> make_nvidia_proc();
std::unique_ptr<Driver> make_rsmi();
std::unique_ptr<Driver> make_oneapi();
std::unique_ptr<Driver> make_neuron();
std::unique_ptr<Driver> make_cpufreq();
/// Null in a build without FreeIPMI.
std::unique_ptr<Driver> make_ipmi(const exec::DeviceRequest& request);

/// A product name as a GRES type: lower case, with underscores for spaces.
std::string gpu_type(std::string_view name);
/// "0,-1,0": no links, but the position among the devices.
std::string no_links(std::size_t own, std::size_t count);
/// Empty if the file cannot be read.
std::string first_line(const std::string& file);
/// The sorted names in a directory.
std::vector<std::string> list_directory(const std::string& directory);

/// Resolves a level, and rounds a number up to an available frequency, or down to the highest. With an even number of
/// them, Slurm's "medium" is the upper middle one for GPUs and the lower for CPUs. Errors: io (none is available).
Result<std::uint32_t> pick_frequency(std::uint32_t requested, std::vector<std::uint32_t> available, bool is_gpu = true);

}  // namespace flurm::devices
