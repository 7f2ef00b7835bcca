// noded/context/namespace_plan.hpp — from job_container.conf or namespace.yaml to a job's private directories.
#pragma once
#include "exec/step_launch.hpp"
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// What the epilog of these files gets.
std::vector<std::string> namespace_environment(std::uint32_t job_id, const NodeSetup& setup);

/// For a plan that has its user and SLUID. None if jobs have no private directories on this node.
std::optional<exec::StepSpace> plan_namespace(const exec::StepLaunch& plan, const PrologJob& job,
                                              const NodeSetup& setup);

}  // namespace flurm::noded
