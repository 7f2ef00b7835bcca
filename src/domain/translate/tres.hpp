// translate/tres.hpp — trackable resources as text: "cpu=4,mem=1G,node=1,billing=4".
#pragma once
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// "1G", "1.50G", "1600M": MiB in the largest unit that leaves a multiple of one half, as Slurm prints TRES memory.
std::string memory_text(std::uint64_t mib);

/// Amounts by name: "cpu", "mem" (MiB), "node", "billing", "gres/gpu:tesla".
using TresAmounts = std::vector<std::pair<std::string, std::uint64_t>>;
std::string tres_text(const TresAmounts& amounts);
/// The partition that a job runs in; of several that it may run in, the one of the highest tier. Null: they are gone.
const model::Partition* partition_of(const state::ClusterState& state, const model::Job& job);

/// What a job asks for, and what it holds; the latter empty without an allocation. Of generic resources those that the
/// settings count (AccountingStorageTRES), of licenses those in the books.
TresAmounts requested_amounts(const state::ClusterState& state, const model::Job& job);
TresAmounts allocated_amounts(const state::ClusterState& state, const model::Job& job);
/// By the steps that are over, J; kNoVal64: not known.
std::uint64_t used_energy_j(const model::Job& job);
TresAmounts allocated_amounts(const model::Step& step, const model::Settings& settings);
/// Of one of a job's nodes.
TresAmounts allocated_amounts(const model::NodeShare& share, const model::Settings& settings);
/// What a node has, billed as in the partition where it is dearest, and what a partition has.
/// Source: slurm 22.05 src/slurmctld/controller.c set_cluster_tres(), partition_mgr.c _calc_part_tres().
TresAmounts configured_amounts(const state::ClusterState& state, const model::Node& node);
TresAmounts configured_amounts(const state::ClusterState& state, const model::Partition& partition);

/// What a job holds; of one that is over with the energy that it used.
std::string allocated_tres(const state::ClusterState& state, const model::Job& job);
/// What is used of a node.
std::string used_tres(const model::Node& node);

}  // namespace flurm::ctld
