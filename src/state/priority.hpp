// state/priority.hpp — the scale of priority/multifactor as the state has it.
#pragma once
#include "model/priority.hpp"
#include "state/cluster_state.hpp"

namespace flurm::state {

model::PriorityScale priority_scale(const ClusterState& state, TimeS now);

/// PriorityFlags=INCR_ONLY: waiting jobs note what they have reached. For apply(), before what may lower priorities.
void keep_priorities(ClusterState& state);

}  // namespace flurm::state
