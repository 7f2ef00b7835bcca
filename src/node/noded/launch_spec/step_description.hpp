// noded/launch_spec/step_description.hpp — srun --slurmd-debug: how the node runs a step, for its standard error.
#pragma once
#include <cstdint>

#include "exec/step_launch.hpp"
#include "wire/msg/launch_tasks.hpp"

namespace flurm::noded {

/// The level of --slurmd-debug. Until 22.05, srun counts from that of errors.
std::size_t debug_level_of(const wire::LaunchTasks& order, std::uint16_t version);

/// Adds lines to the opening of a complete plan. `level` is Slurm's: from verbose on the step is described, and from
/// debug on each task.
void describe_step(exec::StepLaunch& plan, std::size_t level);

}  // namespace flurm::noded
