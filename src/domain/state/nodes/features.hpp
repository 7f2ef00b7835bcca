// state/nodes/features.hpp — features that helpers set on a node, which is rebooted for them
// (docs/configure/nodes.md). Internal to the room.
#pragma once
#include <string>
#include <string_view>

#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::state {

/// The node has other lists of features than these, which it had before it was configured or came: it keeps what its
/// helpers said, and has no changeable feature active of which they have not spoken.
void keep_reported_features(const ClusterState& state, model::Node& node, std::string_view active_before);
/// What the node's daemon says of them.
void take_reported_features(const ClusterState& state, model::Node& node, const RegisterNode& report);

/// It is not known to have all of the comma list active. Of a node that is off nothing is known.
bool needs_boot(const model::Node& node, std::string_view features);
/// The job has started: its nodes that need it are rebooted, and it waits as it would for power.
void boot_for_features(ClusterState& state, JobId id, const std::string& features);
/// The node has registered, after it was off if `woke`. Jobs that wait for its features begin, or lose it.
void settle_features(ClusterState& state, model::NodeId id, bool woke);

}  // namespace flurm::state
