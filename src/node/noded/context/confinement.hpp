// noded/context/confinement.hpp — from a step's allocation and cgroup.conf to its cgroups and their limits. No I/O.
#pragma once
#include <cstdint>

#include "conf/other_conf.hpp"
#include "exec/step_launch.hpp"
#include "noded/context/node_cgroups.hpp"
#include "wire/cred.hpp"

namespace flurm::noded {

/// The memory limits for an allocation, as cgroup.conf(5) defines them. allocated_mib: 0 if memory is not a consumable
/// resource. node_mib: RealMemory.
exec::CgroupLimits memory_limits(const conf::CgroupConf& cgroup, std::uint64_t allocated_mib, std::uint64_t node_mib);

/// Completes a plan whose memory and devices are set. If there are limits and no tree, the plan gets a node_fault.
void confine(exec::StepLaunch& plan, const wire::Cred& cred, bool oom_kill_step, const NodeSetup& setup,
             const Result<CgroupTree>& tree);

/// A plan that has only the cgroups and devices of the job's extern step, for what runs beside its steps.
exec::StepLaunch confine_like_job(std::uint32_t job_id, std::uint32_t uid, const wire::Cred& cred,
                                  const NodeSetup& setup, const Result<CgroupTree>& tree);

/// task/affinity: binds a batch script to the CPUs that its job has on this node.
void bind_script(exec::StepLaunch& plan, const wire::Cred& cred, const NodeSetup& setup);

}  // namespace flurm::noded
