// store/tcp_sockets.hpp — acts on this process's TCP sockets by their peer's port, because the databases' client
// libraries neither expose their sockets nor let another thread interrupt a call. All functions are async-signal-safe.
#pragma once
#include <cstdint>

namespace flurm::store {

/// Makes connections to this port fail when the peer's host has been silent for 25 s. A slow statement is not affected.
void detect_dead_peers(std::uint16_t peer_port);

/// Ends the connections to this port, so that calls which wait for them fail. The descriptors stay open.
void shut_down_connections(std::uint16_t peer_port);

/// The same for all connections and listeners, except standard input, output and error.
void shut_down_all_tcp_sockets();

}  // namespace flurm::store
