// simulator/timed_rules.hpp — whether limits or preemption can admit a job merely because time has passed.
#pragma once
#include "state/cluster_state.hpp"

namespace flurm::simulator {

/// True for PreemptExemptTime, and for limits on minutes, accrual or fair share.
bool has_timed_rules(const state::ClusterState& state);

}  // namespace flurm::simulator
