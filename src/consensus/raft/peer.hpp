// raft/peer.hpp — what a leader knows of another member: how far it is, and what is on its way to it.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>

#include "raft/types.hpp"

namespace flurm::raft {

struct Peer {
  enum class State : std::uint8_t {
    probe,     ///< where the logs agree is not known: one request at a time
    stream,    ///< requests follow each other without waiting for replies
    snapshot,  ///< it needs entries that are no longer kept
  };
  struct Sent {
    Index last;
    std::size_t bytes;
  };

  MemberId id = 0;
  State state = State::probe;
  bool leaves = false;           ///< no member any more; it is told so, once that is committed
  bool probed = false;           ///< a request is on its way: the next one is due with the next heartbeat
  Index match = 0;               ///< it has stored all up to here, and that is what the leader has
  Index next = 1;                ///< the first entry that was not sent yet
  Index told_committed = 0;      ///< the newest commit index that it was sent
  std::uint64_t answered = 0;    ///< the highest number of a request that it has replied to
  std::uint64_t believed = 0;    ///< replies to requests before this one say nothing about its log any more
  unsigned silent_ticks = 0;     ///< since it was heard
  std::deque<Sent> in_flight{};  ///< in state `stream`; the entries themselves are not held
  std::size_t bytes_in_flight = 0;

  // In state `snapshot`.
  SnapshotId snapshot{};
  std::uint64_t size = 0, sent = 0, have = 0;
  unsigned waited_ticks = 0;  ///< without progress
  bool failed = false;        ///< it could not store it: a pause, then from the beginning

  void probe_from(Index index) {
    state = State::probe;
    probed = false;
    next = index;
    in_flight.clear();
    bytes_in_flight = 0;
  }
  void acknowledge(Index index) {
    if (index > match) match = index;
    if (next <= match) next = match + 1;
    while (!in_flight.empty() && in_flight.front().last <= match) {
      bytes_in_flight -= in_flight.front().bytes;
      in_flight.pop_front();
    }
  }
};

}  // namespace flurm::raft
