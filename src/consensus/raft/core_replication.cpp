// raft/core_replication.cpp — how entries get from the leader to the others, and when they are committed.
#include <algorithm>
#include <functional>
#include <utility>

#include "raft/core.hpp"

namespace flurm::raft {
namespace {

/// What a majority of those that vote has reached, where `reached` says how far each one is.
template <class Reached>
std::uint64_t majority_reached(const std::vector<Member>& members, Reached&& reached) {
  std::vector<std::uint64_t> all;
  for (const Member& member : members)
    if (member.votes) all.push_back(reached(member.id));
  std::ranges::sort(all, std::greater());
  return all[all.size() / 2];
}

}  // namespace

// --- the leader ---

void Core::tick_leader() {
  silent_ticks_ = 0;
  for (auto& [id, peer] : peers_) {
    ++peer.silent_ticks;
    if (peer.state == Peer::State::snapshot) tick_snapshot(peer);
  }
  const std::vector<Member>& list = members_.now().list;
  const auto heard = std::ranges::count_if(list, [&](const Member& member) {
    return member.votes && (member.id == options_.self || peers_.at(member.id).silent_ticks < options_.election_ticks);
  });
  // Cut off from the others, it would go on answering for a log that has another leader by now.
  if (static_cast<std::size_t>(heard) < majority_of(list)) return follow(vote_.term, 0);
  if (heir_ != 0 && --heir_ticks_ == 0) heir_ = 0;
  if (--heartbeat_in_ == 0) {
    heartbeat_in_ = options_.heartbeat_ticks;
    heir_told_ = false;
    send_appends(true);
  }
  for (const auto& [id, peer] : peers_) tell_committed(id);
}

void Core::tell_committed(MemberId member) {
  const auto found = peers_.find(member);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  if (peer.state == Peer::State::stream && peer.told_committed < committed_) send_to(peer, true);
}

void Core::send_appends(bool heartbeat) {
  // One round at a time confirms all reads that came before it was sent.
  if (!reads_.empty() && reads_.back().number == 0 && (heartbeat || reads_.front().number == 0)) {
    heartbeat = true;
    for (Asked& asked : reads_)
      if (asked.number == 0) asked.number = number_ + 1;
  }
  for (auto& [id, peer] : peers_) send_to(peer, heartbeat);
  if (heir_ != 0 && !heir_told_ && peers_.at(heir_).match == last()) {
    heir_told_ = true;
    send(heir_, LeadNow{});
  }
}

void Core::send_to(Peer& peer, bool heartbeat) {
  if (peer.state != Peer::State::snapshot && peer.next <= entries_.dropped().index) {
    peer.state = Peer::State::snapshot;
    peer.in_flight.clear();
    peer.bytes_in_flight = 0;
    peer.snapshot = {};
  }
  if (peer.state == Peer::State::snapshot) {
    send_snapshot(peer);
    if (heartbeat) send_append(peer, 0, 0);  // every log agrees with this one before its first entry
    return;
  }
  if (peer.state == Peer::State::probe) {
    if (peer.probed && !heartbeat) return;
    send_append(peer, peer.next - 1, peer.probed ? 0 : options_.append_entries_max);
    peer.probed = true;
    return;
  }
  const std::uint64_t before = number_;
  while (peer.next <= last() && peer.in_flight.size() < options_.appends_in_flight_max &&
         peer.bytes_in_flight < options_.bytes_in_flight_max) {
    send_append(peer, peer.next - 1, options_.append_entries_max);
  }
  if (number_ == before && (heartbeat || (options_.tells_at_once && peer.told_committed < committed_)))
    send_append(peer, peer.next - 1, 0);
}

void Core::send_append(Peer& peer, Index previous, std::size_t entries_max) {
  AppendRequest request{.previous = previous, .committed = committed_, .number = ++number_};
  if (previous != 0) request.previous_term = *entries_.term_at(previous);
  if (entries_max != 0) request.entries = entries_.copy(previous + 1, entries_max, options_.append_bytes_max);
  if (peer.state == Peer::State::stream && !request.entries.empty()) {
    std::size_t bytes = 0;
    for (const Entry& entry : request.entries) bytes += size_of(entry);
    peer.next = request.entries.back().index + 1;
    peer.in_flight.push_back({peer.next - 1, bytes});
    peer.bytes_in_flight += bytes;
  }
  peer.told_committed = committed_;
  send(peer.id, std::move(request));
}

Result<void> Core::on(MemberId from, Term term, const AppendReply& reply) {
  if (term > vote_.term) follow(term, 0);
  const auto found = peers_.find(from);
  if (role_ != Role::leader || term < vote_.term || found == peers_.end()) return {};
  if (reply.number > number_ || (reply.agrees && reply.index > last()))
    return fail(Errc::einval, "member {} acknowledged entry {} and request {}, but the latest are {} and {}", from,
                reply.index, reply.number, last(), number_);
  Peer& peer = found->second;
  peer.silent_ticks = 0;
  const bool is_old = reply.number < peer.believed || (!reply.agrees && reply.number < peer.answered);
  peer.answered = std::max(peer.answered, reply.number);
  if (is_old) return {};
  if (reply.agrees) {
    peer.acknowledge(reply.index);
    if (peer.state == Peer::State::probe ||
        (peer.state == Peer::State::snapshot && peer.match >= entries_.dropped().index)) {
      peer.probe_from(peer.match + 1);
      peer.state = Peer::State::stream;
    }
    count_stored();  // may end this leadership, and with it the peer
  } else if (peer.state != Peer::State::snapshot) {
    peer.believed = number_ + 1;
    peer.probe_from(entries_.last_agreeable(reply.index, reply.term) + 1);
    // Less than it once had: its disk was lost.
    peer.match = std::min(peer.match, peer.next - 1);
  }
  return {};
}

void Core::count_stored() {
  Index index = majority_reached(members_.now().list,
                                 [&](MemberId id) { return id == options_.self ? stored_ : peers_.at(id).match; });
  if (copied_ && majority_of(members_.now().list) == 1 && votes(members_.now())) {
    Index elsewhere = copied_->term == vote_.term ? copied_->index : 0;
    for (const auto& [id, peer] : peers_)
      if (!peer.leaves) elsewhere = std::max(elsewhere, peer.match);
    index = std::min(index, elsewhere);
  }
  if (index > committed_ && entries_.term_at(index) == vote_.term) commit(index);
}

void Core::require_copy(std::optional<Place> copied) {
  if (std::exchange(copied_, copied) != copied && role_ == Role::leader) count_stored();
}

Result<void> Core::read(std::uint64_t id) {
  if (role_ != Role::leader) return fail(Errc::not_leader, "not the leader (leader ID: {})", leader_);
  if (committed_ < first_of_term_)
    return fail(Errc::eagain, "the new leader has not committed an entry yet; try again");
  if (reads_.size() >= kReadsMax) return fail(Errc::eagain, "too many pending reads ({})", reads_.size());
  reads_.push_back({id, committed_, 0});
  return {};
}

void Core::confirm_reads() {
  if (reads_.empty()) return;
  const std::uint64_t answered = majority_reached(
      members_.now().list, [&](MemberId id) { return id == options_.self ? number_ + 1 : peers_.at(id).answered; });
  while (!reads_.empty() && reads_.front().number != 0 && reads_.front().number <= answered) {
    ready_.reads.push_back({reads_.front().id, true, reads_.front().index});
    reads_.pop_front();
  }
}

void Core::drop_reads() {
  for (const Asked& asked : reads_) ready_.reads.push_back({asked.id, false, 0});
  reads_.clear();
}

// --- the others ---

/// True when `from` leads in this term, and is followed from now on.
Result<bool> Core::heed(MemberId from, Term term) {
  if (term < vote_.term) {
    // It learns from the answer that its time is over.
    send(from, AppendReply{});
    return false;
  }
  if (term == vote_.term && leader_ != 0 && leader_ != from)
    return fail(Errc::corrupt, "member {} claims to be the leader of term {}, but the leader is member {}", from, term,
                leader_);
  if (term > vote_.term || leader_ != from) follow(term, from);
  silent_ticks_ = 0;
  patient_ = true;
  return true;
}

Result<void> Core::on(MemberId from, Term term, AppendRequest& request) {
  FLURM_TRY(const bool heeded, heed(from, term));
  if (!heeded) return {};
  number_ = std::max(number_, request.number);
  if (!joins_at_) joins_at_ = request.committed;
  if (installs()) {
    // The log is about to be replaced. Whatever comes now comes again.
    reply();
    return {};
  }
  // What is dropped here is committed, so the leader has the same.
  const Place dropped = entries_.dropped();
  const Index end = request.previous + request.entries.size();
  if (request.previous >= dropped.index && entries_.term_at(request.previous) != request.previous_term) {
    if (request.previous <= committed_)
      return fail(Errc::corrupt, "the leader's entry {} has term {}, but the committed local entry has term {}",
                  request.previous, request.previous_term, *entries_.term_at(request.previous));
    const Index try_next = std::max(entries_.last_agreeable(request.previous, request.previous_term), committed_);
    send(from, AppendReply{false, number_, try_next, *entries_.term_at(try_next)});
    return {};
  }
  for (Entry& entry : request.entries) {
    if (entry.index <= dropped.index || entries_.term_at(entry.index) == entry.term) continue;
    if (entry.index <= last()) {
      if (entry.index <= std::max(committed_, agreed_))
        return fail(Errc::corrupt, "the leader's entry {} has term {}, but previously had term {}", entry.index,
                    entry.term, *entries_.term_at(entry.index));
      cut(entry.index);
    }
    append(std::move(entry));
  }
  agreed_ = std::max(agreed_, end);
  commit(std::min(request.committed, agreed_));
  // New entries are acknowledged when they are stored; a heartbeat is answered at once, however slow the disk is.
  owes_reply_ = owes_reply_ || stored_ < agreed_;
  if (request.entries.empty() || stored_ >= agreed_) reply();
  return {};
}

/// Tells the leader how far this log is the leader's and on disk.
void Core::reply() {
  const Index has = std::min(agreed_, stored_);
  // A new leader may not know yet what is committed; all of that lies before its own entries.
  if (options_.joins && joins_at_ && has >= *joins_at_ && entries_.term_at(has) == vote_.term) options_.joins = false;
  // A member that forgot the term could follow an older leader again, and cut off what it acknowledged.
  owes_reply_ = !vote_is_stored() || stored_ < agreed_;
  if (vote_is_stored() && leader_ != 0) send(leader_, AppendReply{true, number_, has, 0});
}

}  // namespace flurm::raft
