// devices/tasks.hpp — what flurmdev does; see exec/device_requests.hpp.
#pragma once
#include "devices/driver.hpp"

namespace flurm::devices {

/// The whole program. Returns its exit status.
int serve_request();

/// Errors: io, not_supported.
Result<std::unique_ptr<Driver>> open_driver(const exec::DeviceRequest& request);
/// Sets `energy_mj` of each device in `now`.
void add_energy(exec::DeviceReadings& now, const exec::DeviceReadings& before);
/// Returns when the pipe `daemon` has no reader.
void monitor(const exec::DeviceRequest& request, int daemon);
/// Errors: io.
Result<exec::DeviceResponse> apply_claims(const exec::DeviceRequest& request);

}  // namespace flurm::devices
