// translate/scheduler_view.hpp — the scheduler's input, from the state and the configuration.
#pragma once
#include <string>
#include <vector>

#include "conf/config.hpp"
#include "sched/types/plan.hpp"
#include "state/cluster_state.hpp"

namespace flurm::ctld {

sched::View scheduler_view(const state::ClusterState& state);
sched::Limits scheduler_limits(const conf::Config& config, const model::BackfillPolicy& policy);
/// CompleteWait: some job that ended less than `wait_s` seconds ago is still being cleaned up. Nothing starts then, so
/// that jobs of many nodes find those of the ones that end together.
bool others_complete(const state::ClusterState& state, std::uint16_t wait_s, TimeS now);
/// reduce_completing_frag: the partitions of such jobs, and those that share a node with one of them.
std::vector<std::string> completing_partitions(const state::ClusterState& state, std::uint16_t wait_s, TimeS now);

}  // namespace flurm::ctld
