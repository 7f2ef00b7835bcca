// handlers/nodes/node_addresses.hpp — where nodes are that the slurm.conf of a client does not name: dynamic ones,
// those in a cloud, and those of another cluster (-M).
#pragma once
#include <cstdint>
#include <string>

#include "auth/authenticator.hpp"
#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// A client that has its own slurm.conf does not know some of these nodes.
bool needs_addresses(const state::ClusterState& state, const std::string& nodes);

/// Names and addresses of the nodes that there are, signed, as clients from 23.11 on take them. Blocks on the name
/// service and on munged. Errors: invalid_node_name, auth_cred_invalid.
Result<std::string> address_credential(const state::ClusterState& state, const std::string& nodes,
                                       const auth::Authenticator& authenticator, std::uint16_t version);

}  // namespace flurm::ctld
