// raft/messages.hpp — what the members of a log say to each other, as values. packed.hpp turns them into bytes.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "raft/types.hpp"

namespace flurm::raft {

// What any member takes from another one, however that one is set up.
inline constexpr std::size_t kEntryBytesMax = std::size_t{64} << 20;
inline constexpr std::size_t kAppendEntriesMax = 16384;
inline constexpr std::size_t kAppendBytesMax = std::size_t{65} << 20;  ///< of all entries in one message
inline constexpr std::size_t kSnapshotPieceMax = std::size_t{4} << 20;

/// A member stands for election.
struct VoteRequest {
  bool trial = false;  ///< a pre-vote: would you vote for me in the next term? It changes nothing with who is asked
  Index last_index = 0;
  Term last_term = 0;
  bool operator==(const VoteRequest&) const = default;
};
struct VoteReply {
  bool trial = false;
  bool granted = false;
  bool operator==(const VoteReply&) const = default;
};

/// From the leader: entries to append after entry `previous`; without entries a heartbeat.
struct AppendRequest {
  Index previous = 0;
  Term previous_term = 0;
  Index committed = 0;
  std::uint64_t number = 0;  ///< counts the leader's requests; the reply repeats it
  std::vector<Entry> entries{};
};
struct AppendReply {
  bool agrees = false;
  std::uint64_t number = 0;  ///< of the last request that came
  Index index = 0;           ///< agrees: all up to here is stored. Otherwise: here the logs may still agree,
  Term term = 0;             ///< if the leader's entry there is of this term
  bool operator==(const AppendReply&) const = default;
};

/// From the leader, to a member that needs entries which the leader no longer has.
struct SnapshotPiece {
  SnapshotId snapshot{};
  std::uint64_t size = 0;    ///< of the whole snapshot, in bytes
  std::uint64_t offset = 0;  ///< of this piece
  Bytes bytes{};
};
struct SnapshotReply {
  Index index = 0;         ///< which snapshot
  std::uint64_t have = 0;  ///< bytes from its beginning on that are written
  bool failed = false;     ///< it cannot be stored here now
  bool operator==(const SnapshotReply&) const = default;
};

/// From the leader, which wants the receiver to take its place: stand for election at once.
struct LeadNow {
  bool operator==(const LeadNow&) const = default;
};

struct Message {
  MemberId from = 0, to = 0;
  Term term = 0;  ///< of the sender
  /// Their order is their number in packed.cpp: new kinds come last.
  std::variant<VoteRequest, VoteReply, AppendRequest, AppendReply, SnapshotPiece, SnapshotReply, LeadNow> body{};
};

/// Whether the message makes sense by itself, whatever the receiver knows. Errors: einval, with what, and what is
/// allowed.
Result<void> check(const Message& message);

/// One line for logs and tests: "1 > 2, term 3: append 4 to 6 after 3 of term 2, committed 3".
std::string describe(const Message& message);

}  // namespace flurm::raft
