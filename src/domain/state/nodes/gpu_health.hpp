// state/nodes/gpu_health.hpp — the hooks by which policies, checks and changes of hardware act on a node's GPUs.
#pragma once
#include <string>

#include "model/gpus.hpp"
#include "state/cluster_state.hpp"

namespace flurm::state {

/// Reports or quarantines the GPU, if it is still a suspect.
void act_on_gpu(ClusterState& state, const model::NodeAction& action);

/// The GPUs in quarantine that this check of the node has.
model::GpuNumbers quarantined_gpus_of(const model::Node& node, const model::Job& check);
/// A check that had these GPUs has passed.
void end_gpu_quarantines(ClusterState& state, model::NodeId id, const model::GpuNumbers& gpus);
/// It has failed. That is held against them, and the node's own check is still to come.
void hold_gpus(ClusterState& state, model::NodeId id, const model::GpuNumbers& gpus, const model::Job& check,
               const std::string& failure);

/// To be called for each change of a node, before `node` is stored. If its GPUs have got other numbers, all that is
/// known of them is dropped. Nobody knows then which of them was out of service, so such a node is drained.
void follow_gpu_numbers(ClusterState& state, const model::Node& before, model::Node& node);

}  // namespace flurm::state
