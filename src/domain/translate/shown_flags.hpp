// translate/shown_flags.hpp — flags of nodes that are stored nowhere, because they follow from the rest of the state.
#pragma once
#include <cstdint>
#include <vector>

#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// By NodeId: those of reservations, and `planned` for idle nodes that backfill keeps for a job. Looks at every job
/// that waits.
std::vector<std::uint32_t> shown_flags(const state::ClusterState& state, TimeS now);

}  // namespace flurm::ctld
