// stepd/gpu_usage.hpp — gres/gpumem and gres/gpuutil of a step's tasks, from the readings of flurmdev.
#pragma once
#include <sys/types.h>

#include <map>
#include <span>

#include "exec/step_state.hpp"

namespace flurm::stepd {

/// task_of: for each process of the step, an index into `tasks`. A value that the driver does not give for one of the
/// step's GPUs becomes unknown, not 0.
void sample_gpus(const exec::StepLaunch& launch, const std::map<pid_t, std::size_t>& task_of,
                 std::span<exec::StepUsage* const> tasks, std::uint64_t now_ms);

}  // namespace flurm::stepd
