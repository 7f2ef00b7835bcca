// translate/node_actions.hpp — the next command of the policies for bad nodes and checks.
#pragma once
#include <optional>

#include "conf/config.hpp"
#include "recovery/node_policy.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

/// It refers to `state`.
recovery::NodeView node_view(const state::ClusterState& state, TimeS now);

/// None: there is nothing to do. The IDs of the check's user are left to the caller.
std::optional<state::ActOnNodes> next_node_actions(const state::ClusterState& state, const conf::Config& config,
                                                   conf::RecoveryPolicy policy, TimeS now);

}  // namespace flurm::ctld
