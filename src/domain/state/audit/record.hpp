// state/audit/record.hpp — makes the audit record of a command.
#pragma once
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::state::audit {

/// `command` has an audit request, and has turned `before` into `state`. If it was rejected and changed nothing, it
/// gets no record.
void record_command(ClusterState& state, const ClusterState& before, const Command& command, const Reply& reply);

}  // namespace flurm::state::audit
