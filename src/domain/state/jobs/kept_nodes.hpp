// state/jobs/kept_nodes.hpp — after a node failure, a job that runs again keeps its share of its other nodes while it
// waits for a replacement. The scheduler enforces this (sched/pass/kept_nodes.hpp).
#pragma once
#include "state/cluster_state.hpp"

namespace flurm::state {

/// What the job can keep for so long of the run that has just ended. It is nothing unless one of its nodes has failed.
model::KeptNodes sound_nodes_of(const ClusterState& state, const model::Job& job, std::uint32_t keep_s);

bool kept_nodes_are_due(const ClusterState& state, TimeS now);
/// Frees the nodes whose time is over.
void release_kept_nodes(ClusterState& state);

}  // namespace flurm::state
