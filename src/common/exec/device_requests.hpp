// exec/device_requests.hpp — between flurmnd and flurmdev, which makes every call into a device's driver.
//
// The request is on its standard input, and the response goes to its standard output.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "exec/step_devices.hpp"
#include "exec/step_protocol.hpp"

namespace flurm::exec {

enum class DeviceTask : std::uint8_t {
  detect,
  monitor,     ///< writes readings to `file` until its standard output, a pipe, has no reader
  set_clocks,  ///< applies `claims` and undoes all earlier ones; `file` exists while there is something to undo
};

struct DeviceRequest {
  std::uint16_t protocol = kStepProtocol;
  DeviceTask task = DeviceTask::detect;
  std::string driver;  ///< a value of AutoDetect, "cpu" or "ipmi"
  std::string file;
  std::uint32_t timeout_s = 30;       ///< flurmdev dies if the task, or one reading, takes longer
  std::uint32_t first_timeout_s = 0;  ///< if longer, for the reading that opens the driver
  std::uint32_t interval_s = 1;
  bool extrapolates = false;
  std::vector<std::uint32_t> sensors;  ///< as in conf::IpmiConf
  std::vector<ClockClaim> claims;      ///< later ones override earlier ones
  bool operator==(const DeviceRequest&) const = default;
};

struct DetectedGpu {
  std::string type;
  std::vector<std::string> files;  ///< several for a MIG instance, the GPU's first
  std::string cpus;                ///< nearby, by the system's numbers: "0-3,8"
  std::string links, uuid;
};

struct DeviceResponse {
  std::string error;
  std::vector<std::string> warnings;
  std::string driver;  ///< that found `gpus`
  std::vector<DetectedGpu> gpus;
  std::map<std::uint32_t, std::string> lost_gpus;  ///< by the driver's index: why it cannot be used
  std::vector<std::string> lost_instances;         ///< of MIG
  std::vector<std::string> notes;                  ///< for each claim, a line for its user, or empty
};

void fields(codec::Archive& ar, DeviceRequest& m);
void fields(codec::Archive& ar, DetectedGpu& m);
void fields(codec::Archive& ar, DeviceResponse& m);

}  // namespace flurm::exec
