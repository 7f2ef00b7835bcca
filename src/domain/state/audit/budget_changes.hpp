// state/audit/budget_changes.hpp — describes how the terms of budgets differ between two states.
#pragma once
#include <vector>

#include "state/cluster_state.hpp"

namespace flurm::state::audit {

/// Adds an item for each account whose budgets differ. Charges are not changes.
void add_budget_changes(const ClusterState& before, const ClusterState& after, std::vector<Item>& items);

}  // namespace flurm::state::audit
