// noded/launch_spec/mpi_plan.hpp — srun --mpi: what the PMI or PMIx server of a step needs to know.
#pragma once
#include "conf/config.hpp"
#include "conf/mpi_conf.hpp"
#include "exec/environment.hpp"
#include "exec/step_launch.hpp"
#include "noded/launch_spec/batch_environment.hpp"
#include "noded/launch_spec/verified_step.hpp"
#include "wire/msg/launch_tasks.hpp"

namespace flurm::noded {

/// Whether the step gets a PMI or PMIx server.
bool uses_mpi(const wire::LaunchTasks& order);

/// Completes a plan that has its node rank and name, and adjusts the environment of its tasks.
/// Errors: node_setup_environment (the layout of a heterogeneous step cannot be used, or its leader is not confirmed).
Result<void> plan_mpi(exec::StepLaunch& plan, const VerifiedStep& step, const wire::LaunchTasks& order,
                      const conf::MpiConf& mpi, const conf::Config& config, const NodeFacts& facts,
                      exec::Environment& env);

}  // namespace flurm::noded
