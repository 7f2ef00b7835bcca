// translate/plan_parts.hpp — a plan as entries of the log.
//
// The loop answers nobody while it applies an entry, and an entry has a largest size. So a plan that starts a whole
// cluster goes in parts, one after the other, and other commands come between them.
#pragma once
#include <cstddef>
#include <vector>

#include "sched/types/plan.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

/// A part is full with one of these.
struct PartLimits {
  std::size_t shares = 1000;                      ///< nodes of the jobs that start, each time that one is given
  std::size_t text_bytes = std::size_t{1} << 20;  ///< of what waiting jobs are told
};

/// In the plan's order; none for a plan that says nothing. The components of a heterogeneous job stay in one part.
std::vector<state::Schedule> parts_of(sched::Plan plan, const state::ClusterState& planned_on, PartLimits limits = {});

/// Leaves out the starts of jobs that have been given another request, partition or time limit since they were planned.
/// Returns how many.
std::size_t drop_outdated(state::Schedule& part, const state::ClusterState& planned_on, const state::ClusterState& now);

}  // namespace flurm::ctld
