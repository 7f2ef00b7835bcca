// handlers/nodes/future_nodes.hpp — slurmd -F: a daemon asks which node in state FUTURE it is.
#pragma once
#include "handlers/context/handlers.hpp"
#include "wire/msg/node_registration.hpp"

namespace flurm::ctld {

/// Whether this is the first registration of such a daemon, which does not know its node's name yet.
bool asks_for_name(const state::ClusterState& state, const wire::NodeRegistrationStatus& status);

/// Returns the node that the daemon's host has already, or else assigns it one with the same CPUs and the requested
/// feature. Errors: invalid_node_name, and those of Replica::propose().
io::Task<Result<std::string>> assign_future_node(Controller& c, wire::NodeRegistrationStatus status, std::string peer);

}  // namespace flurm::ctld
