// sim/state_checks.hpp — invariants of jobs and resources. Each function returns a violation, or an empty string.
#pragma once
#include <set>
#include <string>
#include "state/cluster_state.hpp"

namespace flurm::sim {

/// CPUs, licenses, array throttles and steps.
std::string check_resources(const state::ClusterState& state);
/// Of the jobs that one entry started: dependencies, holds, reservations, nodes and heterogeneous components.
std::string check_starts(const state::ClusterState& before, const state::ClusterState& after);
/// All jobs have finished, each array task exists once, and nothing is left allocated or queued.
std::string check_drained(const state::ClusterState& state);
/// None of these jobs, which a faulty node could not launch, is penalized for it.
std::string check_given_back(const state::ClusterState& state, const std::set<std::uint32_t>& jobs);

}  // namespace flurm::sim
