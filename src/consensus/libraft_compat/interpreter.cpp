// libraft_compat/interpreter.cpp — see interpreter.hpp.
#include "libraft_compat/interpreter.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "libraft_compat/encoding.hpp"

namespace flurm::oldlog {
namespace {

/// The types of messages, and the numbers in their headers.
constexpr std::uint64_t kAppend = 1;       // term, previous, its term, committed, a header of entries, unused
constexpr std::uint64_t kAppendReply = 2;  // term, the `previous` that is refused or 0, last entry stored
constexpr std::uint64_t kVoteRequest = 3;  // term, who asks, last entry, its term, flags
constexpr std::uint64_t kVoteReply = 4;    // term, granted, is a trial
constexpr std::uint64_t kInstall = 5;      // term, index, its term, members since, their length, they, size, unused
constexpr std::uint64_t kLeadNow = 6;      // term, last entry, its term
constexpr std::uint64_t kDespiteLeader = 1, kTrial = 2;

constexpr std::size_t kHead = 16, kEntriesAt = 32, kMembersAt = 40;
/// libraft sends all that a member lacks in one message.
constexpr std::uint64_t kHeaderBytesMax = std::uint64_t{256} << 20, kDataBytesMax = std::uint64_t{16} << 30;
/// A member that is busy drops a snapshot without a word. It is sent again after so long, and longer by its size.
constexpr std::uint64_t kInstallMs = 2000, kInstallBytesPerMs = 10'000;

std::string framed(std::uint64_t type, const std::string& header) { return numbers({type, header.size()}) + header; }

std::string_view after(std::string_view bytes, std::uint64_t count) {
  return bytes.substr(std::min<std::uint64_t>(count, bytes.size()));
}

}  // namespace

Result<std::size_t> message_size(std::string_view bytes) {
  if (bytes.size() < kHead) return kHead;
  const std::uint64_t type = number(bytes, 0), length = number(bytes, 1);
  if (length > kHeaderBytesMax)
    return fail(Errc::corrupt, "header of {} bytes exceeds the limit of {}", length, kHeaderBytesMax);
  if (bytes.size() < kHead + length) return kHead + length;
  const std::string_view header = bytes.substr(kHead, length);
  std::uint64_t data = 0;
  if (type == kAppend) data = data_bytes(after(header, kEntriesAt));
  if (type == kInstall) data = number(after(after(header, kMembersAt), number(header, 4)), 0);
  if (data > kDataBytesMax)
    return fail(Errc::corrupt, "message of {} bytes exceeds the limit of {}", data, kDataBytesMax);
  return kHead + length + data;
}

raft::Message Interpreter::from_other(raft::Term term, decltype(raft::Message::body) body) const {
  return {other_, self_, term, std::move(body)};
}

Interpreter::Said Interpreter::say(const raft::Message& message, std::uint64_t now_ms) {
  const raft::Term term = message.term;
  if (const auto* request = std::get_if<raft::AppendRequest>(&message.body)) return {say_append(term, *request)};
  if (const auto* piece = std::get_if<raft::SnapshotPiece>(&message.body)) return say_piece(term, *piece, now_ms);
  if (const auto* reply = std::get_if<raft::AppendReply>(&message.body)) {
    const raft::Index refused = reply->agrees ? 0 : std::max<raft::Index>(previous_, 1);
    return {framed(kAppendReply, numbers({term, refused, reply->index}))};
  }
  if (const auto* reply = std::get_if<raft::SnapshotReply>(&message.body))
    return {reply->failed ? framed(kAppendReply, numbers({term, reply->index, core_.durable()})) : ""};
  if (const auto* request = std::get_if<raft::VoteRequest>(&message.body)) {
    // A trial names the term to come. We stand only after a trial or at the leader's word, so no leader is a reason
    // against.
    return {framed(kVoteRequest, numbers({request->trial ? term + 1 : term, self_, request->last_index,
                                          request->last_term, request->trial ? kTrial : kDespiteLeader}))};
  }
  if (const auto* reply = std::get_if<raft::VoteReply>(&message.body)) {
    const raft::Term named = reply->trial && reply->granted ? trial_term_ : term;
    return {framed(kVoteReply, numbers({named, reply->granted, reply->trial}))};
  }
  return {framed(kLeadNow, numbers({term, core_.last(), core_.entries().last_term()}))};
}

/// A follower of libraft that agrees with a request acknowledges and commits its whole log, also a rest from another
/// leader that lies beyond the request. No such rest can follow an entry of this term, so each request reaches one.
std::string Interpreter::say_append(raft::Term term, raft::AppendRequest request) {
  const raft::Entries& kept = core_.entries();
  if (request.previous < kept.dropped().index) {  // a heartbeat beside a snapshot
    request.previous = kept.last();
    request.previous_term = kept.last_term();
  }
  while ((request.entries.empty() ? request.previous_term : request.entries.back().term) != term) {
    const raft::Index next = request.previous + request.entries.size() + 1;
    if (next > kept.last()) return {};
    request.entries.push_back(kept.at(next));
  }
  leading_in_ = term;
  number_ = request.number;
  const PackedEntries packed = pack_entries(request.entries);
  const std::string about = numbers({term, request.previous, request.previous_term, request.committed});
  return framed(kAppend, about + packed.header + numbers({0})) + packed.data;
}

/// The last piece is never acknowledged, so the core offers it again until the other has the snapshot.
Interpreter::Said Interpreter::say_piece(raft::Term term, const raft::SnapshotPiece& piece, std::uint64_t now_ms) {
  const raft::SnapshotId& id = piece.snapshot;
  if (snapshot_.index != id.index) snapshot_ = {.index = id.index};
  const bool follows = piece.offset == snapshot_.bytes.size();
  if (!follows || piece.offset + piece.bytes->size() < piece.size) {
    if (follows) snapshot_.bytes += *piece.bytes;
    return {.answers = {from_other(term, raft::SnapshotReply{id.index, snapshot_.bytes.size(), false})}};
  }
  if (now_ms < snapshot_.again_at_ms) return {};
  snapshot_.again_at_ms = now_ms + kInstallMs + piece.size / kInstallBytesPerMs;
  const std::string members = oldlog::pack_members(id.members.list);
  const std::string about = numbers({term, id.index, id.term, id.members.since, members.size()});
  return {framed(kInstall, about + members + numbers({piece.size, 0})) + snapshot_.bytes + *piece.bytes};
}

Result<std::vector<raft::Message>> Interpreter::hear(std::string_view bytes) {
  const std::string_view header = after(bytes, kHead).substr(0, number(bytes, 1));
  const std::string_view data = after(bytes, kHead + header.size());
  const raft::Term term = number(header, 0);
  if (term == 0) return {};  // the first release tries its connections so
  switch (number(bytes, 0)) {
    case kAppend:
      return hear_append(header, data);
    case kAppendReply:
      return std::vector{hear_append_reply(header)};
    case kVoteRequest:
      return hear_vote_request(header);
    case kVoteReply: {
      const bool trial = (number(header, 2) & 1) != 0;
      const raft::Term meant = trial && term > 1 ? term - 1 : term;
      return std::vector{from_other(meant, raft::VoteReply{trial, number(header, 1) != 0})};
    }
    case kInstall:
      return hear_snapshot(header, data);
    case kLeadNow:
      return std::vector{from_other(term, raft::LeadNow{})};
    default:
      return fail(Errc::corrupt, "unknown message type {}", number(bytes, 0));
  }
}

Result<std::vector<raft::Message>> Interpreter::hear_append(std::string_view header, std::string_view data) {
  const raft::Term term = number(header, 0);
  previous_ = number(header, 1);
  raft::AppendRequest request{
      .previous = previous_, .previous_term = number(header, 2), .committed = number(header, 3)};
  std::vector<raft::Entry> entries;
  FLURM_TRY_VOID(read_entries(after(header, kEntriesAt), data, entries));
  place_entries(entries, request.previous, request.previous_term);
  std::vector<raft::Message> out;
  std::size_t bytes = 0;
  for (raft::Entry& entry : entries) {
    if (request.entries.size() == raft::kAppendEntriesMax || bytes > raft::kAppendBytesMax - raft::kEntryBytesMax) {
      raft::AppendRequest next{request.entries.back().index, request.entries.back().term, request.committed};
      out.push_back(from_other(term, std::exchange(request, std::move(next))));
      bytes = 0;
    }
    bytes += raft::size_of(entry);
    request.entries.push_back(std::move(entry));
  }
  out.push_back(from_other(term, std::move(request)));
  return out;
}

raft::Message Interpreter::hear_append_reply(std::string_view header) {
  const raft::Term term = number(header, 0);
  const raft::Index refused = number(header, 1), stored = number(header, 2);
  const std::uint64_t answers = term == leading_in_ ? number_ : 0;
  if (refused != 0) return from_other(term, raft::AppendReply{false, answers, std::min(refused - 1, stored), term});
  if (stored >= snapshot_.index) std::exchange(snapshot_, {});  // which frees its memory
  return from_other(term, raft::AppendReply{true, answers, stored, 0});
}

/// libraft's trials do not tell who is behind in terms that it is, so two members could refuse each other for ever.
std::vector<raft::Message> Interpreter::hear_vote_request(std::string_view header) {
  const raft::Term named = number(header, 0);
  const raft::VoteRequest request{(number(header, 4) & kTrial) != 0, number(header, 2), number(header, 3)};
  if (!request.trial) return {from_other(named, request)};
  trial_term_ = named;
  if (named == core_.term()) return {from_other(named, request)};  // libraft would grant that; standing, it catches up
  if (named - 1 <= core_.term()) return {from_other(named - 1, request)};
  return {from_other(named - 1, raft::VoteReply{.trial = true}), from_other(named - 1, request)};
}

Result<std::vector<raft::Message>> Interpreter::hear_snapshot(std::string_view header, std::string_view data) const {
  raft::SnapshotId id{number(header, 1), number(header, 2)};
  id.members.since = std::min(number(header, 3), id.index);
  FLURM_TRY(id.members.list, read_members(after(header, kMembersAt)));
  std::vector<raft::Message> out;
  for (std::size_t offset = 0; offset < data.size(); offset += raft::kSnapshotPieceMax) {
    auto bytes = std::make_shared<const std::string>(data.substr(offset, raft::kSnapshotPieceMax));
    out.push_back(from_other(number(header, 0), raft::SnapshotPiece{id, data.size(), offset, std::move(bytes)}));
  }
  return out;
}

}  // namespace flurm::oldlog
