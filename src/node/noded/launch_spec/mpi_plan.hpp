// noded/launch_spec/mpi_plan.hpp — srun --mpi: what the PMI or PMIx server of a step needs to know.
#pragma once
#include "conf/config.hpp"
#include "conf/mpi_conf.hpp"
#include "exec/environment.hpp"
#include "exec/step_launch.hpp"
#include "noded/launch_spec/batch_environment.hpp"
#include "wire/msg/launch_tasks.hpp"

namespace flurm::noded {

/// Completes a plan that has its node rank and name, and adjusts the environment of its tasks.
/// Errors: node_setup_environment (the layout of a heterogeneous step cannot be used).
Result<void> plan_mpi(exec::StepLaunch& plan, const wire::LaunchTasks& order, const conf::MpiConf& mpi,
                      const conf::Config& config, const NodeFacts& facts, exec::Environment& env);

}  // namespace flurm::noded
