// replica/service_mode.cpp — see service_mode.hpp.
#include "replica/service_mode.hpp"

#include <algorithm>

namespace flurm::ctld {

ServiceMode choose_service_mode(const OwnCondition& own, std::span<const PeerCondition> peers) {
  // One of two needs the longer time to win the tie-breaker.
  constexpr std::uint64_t kIsolatedMs = 1500, kIsolatedOfTwoMs = 3000;
  const auto serves = [](const PeerCondition& peer) { return peer.vitals && peer.vitals->serves; };
  if (std::ranges::any_of(peers, serves)) {
    // After a long election, one controller is always the last to learn of the leader.
    // At its start, the reports of a failed leader and of the other followers are outdated for up to kContactLostMs.
    const bool is_left_behind = own.barrier_wait_ms > kContactLostMs && own.peers_serve_ms >= kContactLostMs;
    return is_left_behind || own.has_fault ? ServiceMode::withdrawn : ServiceMode::normal;
  }
  if (own.barrier_wait_ms < kContactLostMs) return ServiceMode::normal;

  std::size_t voters = own.votes ? 1 : 0, unknown = 0, working = 0;
  for (const PeerCondition& peer : peers) {
    if (!peer.votes) continue;
    ++voters;
    if (peer.vitals)
      working += peer.vitals->follows_log ? 1 : 0;
    else if (!peer.is_down)
      ++unknown;
  }
  const bool is_pair = voters == 2;  // the other may have continued alone
  const std::size_t quorum = is_pair ? 1 : voters / 2 + 1;
  if (unknown >= quorum)
    return own.barrier_wait_ms >= (is_pair ? kIsolatedOfTwoMs : kIsolatedMs) ? ServiceMode::withdrawn
                                                                             : ServiceMode::normal;
  if (own.votes && own.follows_log && (own.knows_leader || working > 0)) ++working;
  return unknown + working >= quorum ? ServiceMode::normal : ServiceMode::no_quorum;
}

}  // namespace flurm::ctld
