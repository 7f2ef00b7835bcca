// noded/resources/gpu_detection.hpp — AutoDetect: the GPUs of this machine.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "conf/node_gres.hpp"
#include "exec/device_filter.hpp"
#include "exec/device_requests.hpp"
#include "noded/resources/hardware.hpp"

namespace flurm::noded {

struct DetectedGpus {
  std::string driver;                               ///< that found them; empty for those of fake_gpus.conf
  std::optional<std::vector<conf::NodeGres>> gpus;  ///< unset: detection is off, or has failed
  std::string error;                                ///< if it has failed
  bool sorts_as_old_slurmd = false;                 ///< see MigNumbering
};

/// how: a value of AutoDetect. The `cores` of the result are the system's CPU numbers. Blocks at most `timeout_s`.
DetectedGpus detect_gpus(const std::string& how, std::uint32_t timeout_s, const conf::Report& report);

/// The same from the response of a flurmdev that the caller has run. Logs nothing.
DetectedGpus gpus_of_response(const std::string& how, const Result<exec::DeviceResponse>& response);

/// Every file in /dev that gives access to a GPU or a MIG instance, by its name.
std::vector<exec::DeviceNumber> gpu_device_files();

/// Turns those CPU numbers into Slurm's core numbers. system_number: of each of the node's CPUs.
void map_to_cores(DetectedGpus& detected, const Hardware& hardware, std::vector<std::uint32_t> system_number);

/// A value for Gres=, such as "gpu:nvidia_h200:8"; empty without GPUs.
std::string gres_of_gpus(const DetectedGpus& detected);

}  // namespace flurm::noded
