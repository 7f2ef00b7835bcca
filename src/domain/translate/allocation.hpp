// translate/allocation.hpp — what salloc and srun are told of the job they hold.
#pragma once
#include "state/cluster_state.hpp"
#include "wire/msg/allocation.hpp"

namespace flurm::ctld {

/// CPUs of each node that the job's tasks can use: where it asked for fewer threads a core than there are, the others
/// are its own, and idle.
std::vector<std::uint16_t> usable_cpus(const model::Job& job);
std::uint16_t usable_cpus(const model::Job& job, const model::NodeShare& share);

/// The values of SLURM_JOB_CPUS_PER_NODE and SLURM_TASKS_PER_NODE, such as "2(x2),1". The job has an allocation.
std::string cpus_per_node(const model::Job& job);
std::string tasks_per_node(const state::ClusterState& state, const model::Job& job);

/// Where the job's cloud nodes are, for clients before 23.11: "c1:[10.0.0.5]:host5,…"; "TBD" while they boot. Later
/// clients get addresses with each step. Source: slurm 22.05 src/slurmctld/node_scheduler.c set_job_alias_list().
std::string node_aliases(const state::ClusterState& state, const model::Job& job);

/// RESPONSE_RESOURCE_ALLOCATION; a job without nodes waits, for the reason that `code` tells.
/// Source: slurm 22.05 src/slurmctld/proc_req.c build_alloc_msg(), job_mgr.c build_job_info_resp().
wire::ResourceAllocationResponse allocation_response(const state::ClusterState& state, const model::Job& job,
                                                     Errc code = Errc::success);

/// The same of each component of a heterogeneous job, by offset; of any other job, its own.
wire::HetJobAllocation component_allocations(const state::ClusterState& state, const model::Job& job);

/// Why a job could not start when it was submitted, as far as its client is told.
Errc waiting_code(const model::Job& job);

}  // namespace flurm::ctld
