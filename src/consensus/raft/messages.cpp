// raft/messages.cpp — see messages.hpp.
#include "raft/messages.hpp"

#include "fmt/format.h"
#include "raft/entries.hpp"
#include "raft/members.hpp"

namespace flurm::raft {
namespace {

/// Of terms and indexes: far more than any log reaches, and far from where they would begin anew.
constexpr std::uint64_t kHighest = std::uint64_t{1} << 62;

Result<void> check_body(const VoteRequest& request, Term term) {
  if (request.last_term > term)
    return fail(Errc::einval, "vote request: last log term {} is later than the request's term {}", request.last_term,
                term);
  return {};
}

Result<void> check_entry(const Entry& entry) {
  const std::size_t size = entry.bytes ? entry.bytes->size() : 0;
  if (size > kEntryBytesMax)
    return fail(Errc::einval, "entry {} has {} bytes; the limit is {}", entry.index, size, kEntryBytesMax);
  switch (entry.kind) {
    case EntryKind::data:
      if (!entry.bytes) return fail(Errc::einval, "entry {} has no data", entry.index);
      return {};
    case EntryKind::members: {
      if (!entry.bytes) return fail(Errc::einval, "entry {} has no member list", entry.index);
      const auto members = unpack_members(*entry.bytes);
      if (!members) return fail(Errc::einval, "entry {}: {}", entry.index, members.error().text);
      return {};
    }
    case EntryKind::none:
      if (entry.bytes) return fail(Errc::einval, "no-op entry {} contains data", entry.index);
      return {};
  }
  return fail(Errc::einval, "entry {} has unknown kind {}", entry.index, static_cast<int>(entry.kind));
}

Result<void> check_body(const AppendRequest& request, Term term) {
  if ((request.previous == 0) != (request.previous_term == 0) || request.previous > kHighest)
    return fail(Errc::einval, "invalid previous entry {} of term {}", request.previous, request.previous_term);
  if (request.entries.size() > kAppendEntriesMax)
    return fail(Errc::einval, "{} entries in one request exceed the limit of {}", request.entries.size(),
                kAppendEntriesMax);
  Place before{request.previous, request.previous_term};
  std::size_t bytes = 0;
  for (const Entry& entry : request.entries) {
    if (entry.index != before.index + 1 || entry.term < before.term || entry.term == 0)
      return fail(Errc::einval, "entry {} of term {} cannot follow entry {} of term {}", entry.index, entry.term,
                  before.index, before.term);
    FLURM_TRY_VOID(check_entry(entry));
    bytes += entry.bytes ? entry.bytes->size() : 0;
    before = {entry.index, entry.term};
  }
  if (bytes > kAppendBytesMax)
    return fail(Errc::einval, "{} bytes of entries in one request exceed the limit of {}", bytes, kAppendBytesMax);
  if (before.term > term)
    return fail(Errc::einval, "an entry of term {} was sent in the earlier term {}", before.term, term);
  return {};
}

Result<void> check_body(const SnapshotPiece& piece, Term term) {
  const SnapshotId& id = piece.snapshot;
  if (id.index == 0 || id.index > kHighest || id.term == 0 || id.term > term || id.members.since > id.index)
    return fail(Errc::einval, "invalid snapshot: entry {} of term {}, members since entry {}, sent in term {}",
                id.index, id.term, id.members.since, term);
  FLURM_TRY_VOID(check(id.members.list));
  const std::size_t bytes = piece.bytes ? piece.bytes->size() : 0;
  if (bytes == 0 || bytes > kSnapshotPieceMax)
    return fail(Errc::einval, "invalid snapshot chunk of {} bytes; allowed: 1 to {}", bytes, kSnapshotPieceMax);
  if (piece.offset > piece.size || bytes > piece.size - piece.offset)
    return fail(Errc::einval, "chunk of {} bytes at offset {} exceeds the snapshot size of {}", bytes, piece.offset,
                piece.size);
  return {};
}

Result<void> check_body(const auto&, Term) { return {}; }

std::string text(const VoteRequest& m) {
  return fmt::format("{}, log ends at {} of term {}", m.trial ? "would you vote for me" : "vote for me", m.last_index,
                     m.last_term);
}
std::string text(const VoteReply& m) { return fmt::format("{}{}", m.trial ? "would " : "", m.granted ? "yes" : "no"); }
std::string text(const AppendRequest& m) {
  const std::string what = m.entries.empty()
                               ? std::string("heartbeat")
                               : fmt::format("append {} to {}", m.entries.front().index, m.entries.back().index);
  return fmt::format("{} after {} of term {}, committed {}", what, m.previous, m.previous_term, m.committed);
}
std::string text(const AppendReply& m) {
  if (m.agrees) return fmt::format("stored to {}", m.index);
  return fmt::format("disagrees, try {} of term {}", m.index, m.term);
}
std::string text(const SnapshotPiece& m) {
  return fmt::format("snapshot {}, from {} of {} bytes", m.snapshot.index, m.offset, m.size);
}
std::string text(const SnapshotReply& m) {
  if (m.failed) return fmt::format("snapshot {} cannot be stored", m.index);
  return fmt::format("snapshot {}, have {} bytes", m.index, m.have);
}
std::string text(const LeadNow&) { return "lead now"; }

}  // namespace

Result<void> check(const Message& message) {
  if (message.from == 0 || message.to == 0 || message.from == message.to || message.term == 0)
    return fail(Errc::einval, "invalid message from member {} to member {} in term {}", message.from, message.to,
                message.term);
  if (message.term > kHighest) return fail(Errc::einval, "term {} exceeds the limit of {}", message.term, kHighest);
  return std::visit([&](const auto& body) { return check_body(body, message.term); }, message.body);
}

std::string describe(const Message& message) {
  return fmt::format("{} > {}, term {}: {}", message.from, message.to, message.term,
                     std::visit([](const auto& body) { return text(body); }, message.body));
}

}  // namespace flurm::raft
