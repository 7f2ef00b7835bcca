// noded/resources/device_helper.hpp — runs flurmdev; see exec/device_requests.hpp.
#pragma once
#include "exec/device_requests.hpp"
#include "exec/spawn.hpp"

namespace flurm::noded {

/// A driver gets three times MessageTimeout: without persistence mode, initializing a GPU takes seconds.
inline std::uint32_t driver_timeout_s(std::uint16_t message_timeout_s) { return 3U * message_timeout_s; }

/// Closing the `output` of a monitor stops it. Errors: io, node_execve_failed.
Result<exec::StartedScript> start_device_helper(const exec::DeviceRequest& request);
/// Why it did not finish.
std::string device_helper_failure(int wait_status);
/// After its exit. Errors: io.
Result<exec::DeviceResponse> device_response(const exec::Fd& output, int wait_status);
/// Blocks no longer than the request's timeout, even if the process cannot be killed. Errors: as above.
Result<exec::DeviceResponse> run_device_helper(const exec::DeviceRequest& request);

}  // namespace flurm::noded
