// stepd/imex_channel.hpp — switch/nvidia_imex: a step sees only the device file of its job's channel.
#pragma once
#include "base/result.hpp"
#include "exec/device_filter.hpp"

namespace flurm::stepd {

/// Channel 0, which no job is given, only hides the files of the host.
/// job_namespace: the job's mount namespace; with -1 this process moves to a new one for good.
/// Errors: node_setup_environment.
Result<void> mount_imex_channel(const exec::DeviceNumber& channel, int job_namespace);

}  // namespace flurm::stepd
