// translate/federation.hpp — a federation's members, between the accounting daemon, the state and clients.
#pragma once
#include <optional>
#include <vector>

#include "state/command.hpp"
#include "wire/msg/cluster.hpp"

namespace flurm::ctld {

/// The command that makes `current` what these records say of `cluster`; nothing if it is that already.
std::optional<state::SetFederation> membership_change(const fed::Federation& current, std::string_view cluster,
                                                      const std::vector<wire::OptionalFederation>& federations);

/// With the address from which it connected, if the accounting daemon has none.
wire::ClusterRec member_record(const fed::Federation& federation, const fed::Member& member);

wire::FederationInfo federation_record(const fed::Federation& federation);

}  // namespace flurm::ctld
