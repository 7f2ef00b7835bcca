// wal/history.hpp — reads a log that another process may have open: for listings and backups. Takes no lock, changes
// nothing, and ends where a write is under way.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "raft/types.hpp"
#include "wal/contents.hpp"
#include "wal/files.hpp"
#include "wal/replay.hpp"
#include "wal/segments.hpp"
#include "wal/snapshot.hpp"

namespace flurm::wal {

/// A log as it stood at one moment after open() was called. Its last entries may not be committed.
class History {
 public:
  /// `folder` outlives it. Errors: corrupt (names file and offset), io, einval (there is no log).
  static Result<std::unique_ptr<History>> open(Folder& folder);

  raft::MemberId member() const { return scan_.member; }
  const raft::Vote& vote() const { return contents_.vote(); }
  raft::Index first() const { return contents_.first(); }
  raft::Index last() const { return contents_.last(); }
  raft::Term last_term() const { return contents_.last_term(); }
  /// The newest snapshot; null when there is none. first() is at most the entry after it.
  SnapshotReader* snapshot() const { return snapshot_.get(); }
  /// As Log::read(). Errors: also io, when the owner of the log has removed what is asked for meanwhile: open it anew.
  Result<std::vector<raft::Entry>> read(raft::Index from, raft::Index to, std::size_t max_bytes) const {
    return contents_.read(folder_, from, to, max_bytes);
  }

 private:
  explicit History(Folder& folder) : folder_(folder) {}
  Result<void> read_all(std::uint64_t last_batch);

  Folder& folder_;
  Scan scan_;
  Contents contents_;
  std::unique_ptr<SnapshotReader> snapshot_;
  std::optional<std::uint64_t> failed_batch_;  ///< the one that did not check
};

}  // namespace flurm::wal
