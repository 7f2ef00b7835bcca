// noded/connection_owner.hpp — which process has opened a TCP connection, by what /proc says. All of it blocks.
#pragma once
#include <cstdint>
#include <optional>
#include <span>

#include "wire/msg/caller_id.hpp"

namespace flurm::noded {

/// The inode of this machine's socket that is the connection's source. Nothing where there is none, or the request
/// names no addresses of IPv4 or IPv6.
std::optional<std::uint64_t> source_socket(const wire::CallerIdRequest& connection);

/// Whether one of the processes has that socket open.
bool any_holds_socket(std::span<const std::uint32_t> pids, std::uint64_t inode);

}  // namespace flurm::noded
