// state/audit/record.hpp — makes the audit record of a command.
#pragma once
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::state::audit {

/// `command` has an audit request, and has turned `before` into `state`. If it was rejected and changed nothing, it
/// gets no record.
void record_command(ClusterState& state, const ClusterState& before, const Command& command, const Reply& reply);

/// BadNodes or NodeCheck has changed a node without anybody's request. `before` is the node as it was.
void record_node_policy(ClusterState& state, const model::Node& before, std::string action);

}  // namespace flurm::state::audit
