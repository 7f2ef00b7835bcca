// raft/core_snapshot.cpp — snapshots: what they let the log forget, and their way to a member that needs them.
#include <algorithm>
#include <utility>

#include "raft/core.hpp"

namespace flurm::raft {

Result<SnapshotId> Core::snapshot_at(Index index) const {
  if (index <= snapshot_.index) return fail(Errc::outdated, "a snapshot at entry {} already exists", snapshot_.index);
  if (role_ == Role::failed) return fail(Errc::eagain, "the disk has failed");
  if (index > std::min(committed_, stored_))
    return fail(Errc::eagain, "cannot snapshot entry {} yet: committed up to {}, stored up to {}", index, committed_,
                stored_);
  return SnapshotId{index, *entries_.term_at(index), members_.at(index)};
}

void Core::snapshot_taken(const SnapshotId& snapshot, std::uint64_t bytes) {
  if (snapshot.index <= snapshot_.index) return;  // one from the leader came before it was done
  FLURM_CHECK(bytes != 0 && entries_.term_at(snapshot.index) == snapshot.term, "a snapshot of entry {}, {} bytes",
              snapshot.index, bytes);
  snapshot_ = snapshot;
  snapshot_bytes_ = bytes;
  members_.forget_before(snapshot.index);
  if (snapshot.index > options_.trailing_entries) entries_.drop_to(snapshot.index - options_.trailing_entries);
  while (entries_.bytes() > options_.trailing_bytes && entries_.dropped().index < snapshot.index)
    entries_.drop_to(entries_.dropped().index + 1);
}

// --- the leader ---

void Core::send_snapshot(Peer& peer) {
  if (peer.snapshot.index == 0) {
    peer.snapshot = snapshot_;
    peer.size = snapshot_bytes_;
    peer.sent = peer.have = 0;
    peer.waited_ticks = 0;
    peer.failed = false;
  }
  // Who does not answer gets nothing that would have to be read from the disk.
  if (peer.failed || peer.silent_ticks >= options_.election_ticks) return;
  const std::uint64_t window = std::uint64_t{options_.snapshot_piece_bytes} * options_.snapshot_pieces_in_flight;
  while (peer.sent < peer.size && peer.sent - peer.have < window) {
    const std::uint64_t length = std::min<std::uint64_t>(options_.snapshot_piece_bytes, peer.size - peer.sent);
    Message message{options_.self, peer.id, vote_.term, SnapshotPiece{peer.snapshot, peer.size, peer.sent, nullptr}};
    ready_.snapshot_reads.push_back({std::move(message), static_cast<std::uint32_t>(length)});
    peer.sent += length;
  }
}

void Core::tick_snapshot(Peer& peer) {
  if (++peer.waited_ticks < options_.election_ticks) return;
  peer.waited_ticks = 0;
  peer.sent = peer.have;
  // From the beginning, with the newest: the file of an older one may be gone.
  if (peer.failed || peer.snapshot.index != snapshot_.index) peer.snapshot = {};
}

Result<void> Core::on(MemberId from, Term term, const SnapshotReply& reply) {
  if (term > vote_.term) follow(term, 0);
  const auto found = peers_.find(from);
  if (role_ != Role::leader || term < vote_.term || found == peers_.end()) return {};
  Peer& peer = found->second;
  peer.silent_ticks = 0;
  if (peer.state != Peer::State::snapshot || reply.index != peer.snapshot.index) return {};
  if (reply.have > peer.size)
    return fail(Errc::einval, "member {} acknowledged {} bytes of snapshot {}, which has only {}", from, reply.have,
                reply.index, peer.size);
  if (reply.failed) {
    peer.failed = true;
    peer.waited_ticks = 0;
  } else if (reply.have != peer.have) {
    // Less than before: it began anew.
    peer.sent = reply.have < peer.have ? reply.have : std::max(peer.sent, reply.have);
    peer.have = reply.have;
    peer.waited_ticks = 0;
  }
  return {};
}

// --- the others ---

Result<void> Core::on(MemberId from, Term term, SnapshotPiece& piece) {
  FLURM_TRY(const bool heeded, heed(from, term));
  if (!heeded || installs()) return {};
  const SnapshotId& id = piece.snapshot;
  if (id.index <= committed_ || entries_.term_at(id.index) == id.term) {
    // All of it is here. What is in a snapshot is committed, so the leader has the same.
    incoming_.reset();
    agreed_ = std::max(agreed_, id.index);
    commit(id.index);
    reply();
    return {};
  }
  const bool continues =
      incoming_ && incoming_->term == term && incoming_->snapshot == id && incoming_->size == piece.size;
  if (!continues && piece.offset == 0) incoming_ = Incoming{term, ++transfers_, id, piece.size, 0, 0};
  if (!continues && piece.offset != 0) {
    send(from, SnapshotReply{id.index, 0, false});
    return {};
  }
  if (piece.offset != incoming_->given) {
    send(from, SnapshotReply{id.index, incoming_->have, false});
    return {};
  }
  incoming_->given += piece.bytes->size();
  ready_.snapshot_writes.push_back({incoming_->transfer, id, piece.size, piece.offset, std::move(piece.bytes)});
  return {};
}

void Core::snapshot_stored(const SnapshotWrite& write) {
  if (!incoming_ || incoming_->transfer != write.transfer) return;  // given up meanwhile
  incoming_->have = write.end();
  if (incoming_->have < incoming_->size) {
    if (leader_ != 0) send(leader_, SnapshotReply{write.snapshot.index, incoming_->have, false});
    return;
  }
  incoming_.reset();
  snapshot_ = write.snapshot;
  snapshot_bytes_ = write.size;
  entries_.reset({snapshot_.index, snapshot_.term});
  members_.reset(snapshot_.members);
  committed_ = applied_ = stored_ = agreed_ = handed_to_disk_ = snapshot_.index;
  unwritten_ = snapshot_.index + 1;
  for (Write& each : writes_) each.last = 0;
  patience_ = patience();
  reply();
}

void Core::snapshot_failed(const SnapshotWrite& write) {
  if (!incoming_ || incoming_->transfer != write.transfer) return;
  incoming_.reset();
  if (leader_ != 0) send(leader_, SnapshotReply{write.snapshot.index, 0, true});
}

}  // namespace flurm::raft
