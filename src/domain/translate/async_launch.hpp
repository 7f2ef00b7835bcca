// translate/async_launch.hpp — the launch request that the controller sends in place of srun --async.
#pragma once
#include "translate/step.hpp"
#include "wire/msg/launch_tasks.hpp"

namespace flurm::ctld {

/// StepRequest::launch. Errors, with a text for the user: not_supported, pathname_too_long.
Result<std::string> async_parameters(const state::ClusterState& state, const conf::Config& config,
                                     const model::Job& job, const wire::JobStepCreateRequest& request);

/// REQUEST_LAUNCH_TASKS without its credential. Errors: corrupt.
Result<wire::LaunchTasks> async_launch(const state::ClusterState& state, const conf::Config& config,
                                       const model::Job& job, const model::Step& step);

/// All nodes write to the same files, so only the first may truncate them.
bool shares_output_files(const wire::LaunchTasks& launch);

}  // namespace flurm::ctld
