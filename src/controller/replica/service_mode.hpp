// replica/service_mode.hpp — decides whether a controller serves clients, or leaves them to the others.
#pragma once
#include <cstdint>
#include <optional>
#include <span>

#include "replica/vitals.hpp"

namespace flurm::ctld {

enum class ServiceMode : std::uint8_t {
  normal,     ///< requests wait for a read barrier
  withdrawn,  ///< another controller can serve, or may: the client port is closed
  no_quorum,  ///< no quorum can exist anywhere, so the local state is the best there is
};

/// After so long at a read barrier, a controller has lost contact with the quorum.
inline constexpr std::uint64_t kContactLostMs = 1000;

struct OwnCondition {
  bool votes = true;
  bool follows_log = true;
  bool has_fault = false;  ///< of its disk, munged, clock or descriptors
  bool knows_leader = false;
  std::uint64_t barrier_wait_ms = 0;
  std::uint64_t peers_serve_ms = kContactLostMs;  ///< for how long, without interruption, some peer has served
};

struct PeerCondition {
  bool votes = true;
  bool is_down = false;            ///< its host refuses connections
  std::optional<Vitals> vitals{};  ///< empty: it has not responded lately
};

ServiceMode choose_service_mode(const OwnCondition& own, std::span<const PeerCondition> peers);

}  // namespace flurm::ctld
