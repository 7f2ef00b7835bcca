// translate/idle_causes.hpp — why each CPU and GPU of a state is idle.
//
// It reads what the scheduler has left in the state: the reasons and planned nodes of pending jobs. A job explains as
// many idle units as it requests, and only in its partitions. What no job explains has no demand.
#pragma once
#include "state/accounting/idle_history.hpp"
#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// Counts of CPUs and GPUs. The cost follows the pending jobs and the sizes of the partitions. Any thread.
state::OccupiedTime occupancy_of(const state::ClusterState& state, TimeS now);

}  // namespace flurm::ctld
