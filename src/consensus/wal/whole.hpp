// wal/whole.hpp — a whole log as one value: for tools, and for carrying a log from one form of files into another.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "raft/types.hpp"
#include "wal/files.hpp"
#include "wal/log.hpp"

namespace flurm::wal {

struct WholeSnapshot {
  raft::SnapshotId id{};
  std::string bytes{};
  std::string file{};  ///< where it was read from, for messages
};

struct WholeLog {
  raft::Vote vote{};
  std::vector<WholeSnapshot> snapshots{};  ///< the newest last
  std::vector<raft::Entry> entries{};      ///< without gaps; they leave none after the newest snapshot either
};

/// A segment or a snapshot.
bool is_log_file(const std::string& name);

/// Reads beside the log's owner, as History does. snapshots_max: how many of the newest are wanted; an older one that
/// cannot be read is left out. Errors: as History::open().
Result<WholeLog> read_whole(Folder& folder, std::size_t snapshots_max);

/// Replaces the log in the folder, in several steps: the caller keeps track of whether this came to its end. Errors:
/// io, einval (it cannot be one log).
Result<void> write_whole(Folder& folder, const Options& options, const WholeLog& whole);

}  // namespace flurm::wal
