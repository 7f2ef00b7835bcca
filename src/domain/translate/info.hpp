// translate/info.hpp — jobs, nodes and partitions as clients see them.
#pragma once
#include "model/priority.hpp"
#include "state/cluster_state.hpp"
#include "translate/largest_nodes.hpp"
#include "wire/msg/job_info.hpp"
#include "wire/msg/node_info.hpp"
#include "wire/msg/partition_info.hpp"
#include "wire/msg/step_info.hpp"

namespace flurm::ctld {

/// show_flags: as the client asked (wire::ShowFlag); with show_detail come the cores and memory on each node (scontrol
/// -d). scale: of priority/multifactor, if that is in force. Source: slurm 22.05 job_mgr.c pack_job().
wire::JobInfo job_info(const state::ClusterState& state, const model::Job& job, std::uint16_t show_flags,
                       const model::PriorityScale* scale = nullptr, LargestNodes* largest = nullptr);
wire::NodeInfo node_info(const state::ClusterState& state, const model::Node& node, std::uint16_t client_version = 0);
model::NodeEnergy node_energy(const wire::AcctGatherEnergy& report);
wire::PartitionInfo partition_info(const state::ClusterState& state, const model::Partition& partition);

/// The step of the batch script, for a job that has nodes. Source: slurm 22.05 step_mgr.c build_batch_step().
wire::JobStepInfo batch_step_info(const state::ClusterState& state, const model::Job& job, TimeS now);
/// The one for what is started from outside (PrologFlags=Contain). Source: build_extern_step() there.
wire::JobStepInfo extern_step_info(const state::ClusterState& state, const model::Job& job, TimeS now);

/// The nodes as a bit string over node numbers, for a `node_inx`. It ends with the last of them: clients make ranges of
/// it at once, and each four nodes more would cost them a byte in every record.
wire::Bits node_bits(const state::ClusterState& state, const std::vector<model::NodeId>& nodes);
/// The same for a hostlist; names that are no nodes are left out.
wire::Bits node_bits(const state::ClusterState& state, const std::string& hostlist);

/// What job_info shows with `detail`, and what the credential carries.
wire::JobResources job_resources(const state::ClusterState& state, const model::Job& job);
/// Adds the CPUs, cores and memory that the job's running steps keep from each other.
void add_step_usage(const state::ClusterState& state, const model::Job& job, wire::JobResources& resources);

}  // namespace flurm::ctld
