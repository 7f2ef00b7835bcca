// state/audit/state_changes.hpp — the differences between two states, as audit items.
#pragma once
#include <vector>

#include "state/cluster_state.hpp"

namespace flurm::state::audit {

/// In the order of Kind. Costs what the states do not share. `origin` only supplies a user's name.
std::vector<Item> state_changes(const ClusterState& before, const ClusterState& after, const Origin& origin);

}  // namespace flurm::state::audit
