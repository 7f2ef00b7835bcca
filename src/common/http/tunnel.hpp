// http/tunnel.hpp — the SSH tunnel that `flurm web` suggests, and that the web UI recognizes.
#pragma once
#include <cstdint>

namespace flurm::http {

/// Each controller has one local port, from this one on.
inline constexpr std::uint16_t kFirstTunnelPort = 18080;

}  // namespace flurm::http
