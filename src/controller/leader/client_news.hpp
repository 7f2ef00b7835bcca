// leader/client_news.hpp — the allocation of a federated job, for a client of another cluster.
#pragma once
#include <cstdint>

#include "state/cluster_state.hpp"
#include "wire/msg/allocation.hpp"

namespace flurm::ctld {

/// With this cluster's address and its nodes', which that client lacks. Blocks on name lookups.
wire::ResourceAllocationResponse allocation_for_remote_client(const state::ClusterState& state, const model::Job& job,
                                                              std::uint16_t version);

}  // namespace flurm::ctld
