// raft/core.cpp — what is stored, what is to be done, and the way in for messages; see core.hpp.
#include "raft/core.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace flurm::raft {
namespace {

Result<void> check(const Options& o) {
  const auto in = [](auto value, std::size_t least, std::size_t most, const char* name) -> Result<void> {
    if (value >= least && value <= most) return {};
    return fail(Errc::einval, "{} is {}; allowed: {} to {}", name, value, least, most);
  };
  constexpr std::size_t kAny = std::numeric_limits<std::size_t>::max();
  if (o.self == 0) return fail(Errc::einval, "the member ID must not be 0");
  FLURM_TRY_VOID(in(o.election_ticks, 2, 1'000'000, "election_ticks"));
  FLURM_TRY_VOID(in(o.heartbeat_ticks, 1, o.election_ticks / 2, "heartbeat_ticks"));
  FLURM_TRY_VOID(in(o.apart_ticks, 1, o.election_ticks, "apart_ticks"));
  FLURM_TRY_VOID(in(o.append_bytes_max, 1, kAppendBytesMax - kEntryBytesMax, "append_bytes_max"));
  FLURM_TRY_VOID(in(o.append_entries_max, 1, kAppendEntriesMax, "append_entries_max"));
  FLURM_TRY_VOID(in(o.appends_in_flight_max, 1, kAny, "appends_in_flight_max"));
  FLURM_TRY_VOID(in(o.bytes_in_flight_max, 1, kAny, "bytes_in_flight_max"));
  FLURM_TRY_VOID(in(o.snapshot_piece_bytes, 1, kSnapshotPieceMax, "snapshot_piece_bytes"));
  FLURM_TRY_VOID(in(o.snapshot_pieces_in_flight, 1, 1024, "snapshot_pieces_in_flight"));
  return {};
}

/// The members that the entry brings. It was checked when it came, or when it was loaded.
Members members_of(const Entry& entry) {
  auto list = unpack_members(*entry.bytes);
  FLURM_CHECK(list, "entry {}: {}", entry.index, list.error().text);
  return {entry.index, std::move(*list)};
}

}  // namespace

Stored founding(const std::vector<Member>& members) {
  Entry first{.index = 1, .term = 1, .kind = EntryKind::members};
  first.bytes = std::make_shared<const std::string>(pack_members(members));
  return {.vote = {.term = 1}, .entries = {std::move(first)}};
}

Result<Core> Core::open(const Options& options, Stored stored) {
  FLURM_TRY_VOID(check(options));
  Core core(options);
  FLURM_TRY_VOID(core.load(std::move(stored)));
  return core;
}

Result<void> Core::load(Stored stored) {
  const SnapshotId& snapshot = stored.snapshot;
  Entries entries;
  MembersHistory members;
  members.reset(snapshot.members);
  if (snapshot.index != 0 && (snapshot.term == 0 || stored.snapshot_bytes == 0))
    return fail(Errc::corrupt, "invalid snapshot: entry {}, term {}, {} bytes", snapshot.index, snapshot.term,
                stored.snapshot_bytes);
  entries.reset({snapshot.index, snapshot.term});
  for (Entry& entry : stored.entries) {
    const bool is_first = &entry == &stored.entries.front();
    if (is_first && entry.index <= snapshot.index) {
      // Of what lies before it nothing is known, so it serves as the place after which others can be sent.
      entries.reset({entry.index, entry.term});
      continue;
    }
    if (entry.index != entries.last() + 1 || entry.term < entries.last_term() || entry.term > stored.vote.term)
      return fail(Errc::corrupt, "entry {} of term {} cannot follow entry {} of term {} (current term: {})",
                  entry.index, entry.term, entries.last(), entries.last_term(), stored.vote.term);
    if (entry.kind == EntryKind::members && entry.index > snapshot.index) {
      auto list = unpack_members(entry.bytes ? *entry.bytes : std::string());
      if (!list) return fail(Errc::corrupt, "entry {}: {}", entry.index, list.error().text);
      members.add({entry.index, std::move(*list)});
    }
    entries.append(std::move(entry));
  }
  if (entries.term_at(snapshot.index) != snapshot.term)
    return fail(Errc::corrupt, "entries {} to {} do not match the snapshot at entry {} of term {}",
                entries.dropped().index, entries.last(), snapshot.index, snapshot.term);

  vote_ = stored.vote;
  entries_ = std::move(entries);
  members_ = std::move(members);
  snapshot_ = snapshot;
  snapshot_bytes_ = stored.snapshot_bytes;
  committed_ = agreed_ = snapshot_.index;
  applied_ = std::max(applied_, committed_);
  stored_ = handed_to_disk_ = entries_.last();
  unwritten_ = stored_ + 1;
  stored_write_ = next_write_ - 1;
  vote_write_ = 0;
  follow(vote_.term, 0);
  return {};
}

void Core::send(MemberId to, decltype(Message::body) body) {
  ready_.messages.push_back({options_.self, to, vote_.term, std::move(body)});
}

std::uint64_t Core::chance(std::uint64_t below) {
  std::uint64_t x = random_ += 0x9e3779b97f4a7c15;  // splitmix64
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return (x ^ (x >> 31)) % below;
}

void Core::set_vote(Vote vote) {
  if (vote.term != vote_.term) {
    // Another leader: what is committed is all that it surely has, too.
    agreed_ = committed_;
    number_ = 0;
    owes_reply_ = false;
  }
  vote_ = vote;
  vote_changed_ = true;
  vote_write_ = next_write_;
}

void Core::follow(Term term, MemberId leader) {
  if (term > vote_.term) set_vote({term, 0});
  if (role_ == Role::leader) {
    drop_reads();
    peers_.clear();
    heir_ = 0;
    silent_ticks_ = 0;
  }
  role_ = Role::follower;
  goes_alone_ = false;
  leader_ = leader;
  if (leader != 0) last_leader_ = leader;
  patient_ = leader != 0;
  asked_ = 0;
  votes_.clear();
  patience_ = patience();
}

void Core::append(Entry entry) {
  const bool changes_members = entry.kind == EntryKind::members;
  if (changes_members) members_.add(members_of(entry));
  entries_.append(std::move(entry));
  if (!changes_members) return;
  if (role_ == Role::leader) meet_members();
  patience_ = patience();
}

void Core::cut(Index from) {
  FLURM_CHECK(from > committed_, "{} of {} is committed", from, committed_);
  entries_.cut(from);
  members_.cut(from);
  unwritten_ = std::min(unwritten_, from);
  // What is stored from there on, or will be by a write under way, is not what is here now.
  stored_ = std::min(stored_, from - 1);
  for (Write& write : writes_) write.last = std::min(write.last, from - 1);
}

void Core::commit(Index index) {
  if (index <= committed_) return;
  const Index before = std::exchange(committed_, index);
  if (role_ != Role::leader) return;
  for (Index i = std::max(before + 1, first_of_term_); i <= index; ++i) uncommitted_bytes_ -= size_of(entries_.at(i));
  if (members_.now().since > before && has_settled()) part_with_removed();
}

void Core::tick() {
  if (role_ == Role::failed) return;
  // On a disk that is slower than an election, each new try would come before the vote of the last one is stored.
  if (role_ == Role::candidate && !vote_is_stored()) return;
  ++silent_ticks_;
  if (role_ == Role::leader) return tick_leader();
  if (silent_ticks_ >= 2 * options_.election_ticks) leader_ = 0;
  if (!may_stand()) return;
  const bool is_alone = votes(members_.now()) && majority_of(members_.now().list) == 1;
  if (silent_ticks_ >= patience_ || (is_alone && role_ == Role::follower)) ask_around();
}

Result<void> Core::receive(Message message) {
  FLURM_TRY_VOID(raft::check(message));
  if (message.to != options_.self)
    return fail(Errc::einval, "a message for member {} was delivered to member {}", message.to, options_.self);
  if (role_ == Role::failed) {
    // All it may do is to know who leads.
    if (std::holds_alternative<AppendRequest>(message.body) && message.term >= vote_.term) leader_ = message.from;
    return {};
  }
  return std::visit([&](auto& body) { return on(message.from, message.term, body); }, message.body);
}

Result<Place> Core::propose(std::vector<Bytes> entries) {
  if (role_ != Role::leader) return fail(Errc::not_leader, "not the leader (leader ID: {})", leader_);
  if (heir_ != 0) return fail(Errc::eagain, "leadership is being transferred to member {}", heir_);
  if (entries.empty()) return fail(Errc::einval, "the proposal has no entries");
  std::size_t bytes = 0;
  for (const Bytes& each : entries) {
    if (!each || each->size() > kEntryBytesMax)
      return fail(Errc::einval, "entry of {} bytes exceeds the limit of {}", each ? each->size() : 0, kEntryBytesMax);
    bytes += each->size() + sizeof(Entry);
  }
  // One that is larger than the bound passes alone.
  if (uncommitted_bytes_ != 0 && uncommitted_bytes_ + bytes > options_.uncommitted_bytes_max)
    return fail(Errc::eagain, "too much uncommitted data: {} bytes, limit {}", uncommitted_bytes_,
                options_.uncommitted_bytes_max);
  uncommitted_bytes_ += bytes;
  for (Bytes& each : entries) append({entries_.last() + 1, vote_.term, EntryKind::data, std::move(each)});
  return Place{entries_.last(), vote_.term};
}

void Core::stored(std::uint64_t write) {
  FLURM_CHECK(write < next_write_, "write {}; the next one is {}", write, next_write_);
  if (role_ == Role::failed || write <= stored_write_) return;
  while (!writes_.empty() && writes_.front().number <= write) {
    stored_ = std::max(stored_, writes_.front().last);
    writes_.pop_front();
  }
  const bool voted = !vote_is_stored() && vote_write_ <= write;
  stored_write_ = write;
  if (voted && role_ == Role::candidate) {
    count_votes();
  } else if (voted && vote_.voted_for != 0 && vote_.voted_for != options_.self) {
    send(vote_.voted_for, VoteReply{.granted = true});
  }
  if (role_ == Role::leader) count_stored();
  if (owes_reply_) reply();
}

void Core::disk_failed() {
  if (role_ == Role::failed) return;
  if (role_ == Role::leader) resign();
  follow(vote_.term, 0);
  role_ = Role::failed;
  vote_changed_ = owes_reply_ = false;
  writes_.clear();
  incoming_.reset();
}

Result<void> Core::reopen(Stored stored) {
  FLURM_CHECK(role_ == Role::failed, "the log is open");
  return load(std::move(stored));
}

Ready Core::take_ready() {
  if (role_ == Role::leader) {
    send_appends(false);
    confirm_reads();
  }
  Ready out = std::exchange(ready_, {});
  if (role_ != Role::failed && (vote_changed_ || unwritten_ <= entries_.last())) {
    constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();
    out.write = next_write_++;
    if (std::exchange(vote_changed_, false)) out.vote = vote_;
    if (unwritten_ <= entries_.last()) {
      if (unwritten_ <= handed_to_disk_) out.cut_from = unwritten_;
      out.entries = entries_.copy(unwritten_, kAll, kAll);
      handed_to_disk_ = entries_.last();
      unwritten_ = handed_to_disk_ + 1;
    }
    writes_.push_back({out.write, entries_.last()});
  }
  if (!installs() && applied_ < committed_) {
    out.committed = entries_.copy(applied_ + 1, committed_ - applied_, std::numeric_limits<std::size_t>::max());
    applied_ = committed_;
  }
  return out;
}

}  // namespace flurm::raft
