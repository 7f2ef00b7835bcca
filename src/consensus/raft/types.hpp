// raft/types.hpp — what the members of a log agree on: entries, votes, and who is a member. The core (raft) and the
// write-ahead log (wal) share these and know nothing else of each other.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace flurm::raft {

using Index = std::uint64_t;     ///< of an entry: 1, 2, 3, ... on every member; 0: none
using Term = std::uint64_t;      ///< counts elections; 0: before the first
using MemberId = std::uint64_t;  ///< 0: none

/// The bytes of an entry: the disk, several members and the state machine read the same ones.
using Bytes = std::shared_ptr<const std::string>;

enum class EntryKind : std::uint8_t {
  data = 1,     ///< what was proposed
  members = 2,  ///< who is a member from here on: pack_members()
  none = 3,     ///< the first entry of a leader, which lets it count those of former terms as committed
};

struct Entry {
  Index index = 0;
  Term term = 0;
  EntryKind kind = EntryKind::data;
  Bytes bytes{};  ///< null for `none`
};

struct Member {
  MemberId id = 0;
  std::string address{};  ///< for whoever connects them
  bool votes = true;      ///< false: it gets everything, and counts for no majority
  bool operator==(const Member&) const = default;
};

/// Who is a member, and since which entry.
struct Members {
  Index since = 0;
  std::vector<Member> list{};  ///< by id
  bool operator==(const Members&) const = default;
};

/// What a member must have on disk before it tells anybody.
struct Vote {
  Term term = 0;
  MemberId voted_for = 0;
  bool operator==(const Vote&) const = default;
};

/// Which entries a snapshot stands for. Its bytes are a file's.
struct SnapshotId {
  Index index = 0;  ///< of the last entry in it
  Term term = 0;    ///< of that entry
  Members members{};
  bool operator==(const SnapshotId&) const = default;
};

}  // namespace flurm::raft
