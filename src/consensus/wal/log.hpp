// wal/log.hpp — the write-ahead log of one member: its vote, its entries, its newest snapshot.
//
// Blocking code without a thread of its own: a driver calls it on a worker, one call at a time. What a call confirmed
// is on disk. format.hpp tells how the files look, and how an interrupted write is told from damage.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "raft/types.hpp"
#include "wal/contents.hpp"
#include "wal/files.hpp"
#include "wal/format.hpp"
#include "wal/segments.hpp"
#include "wal/snapshot.hpp"

namespace flurm::wal {

struct Options {
  raft::MemberId self = 0;              ///< whose log it is; a folder of another member is refused
  std::size_t segment_bytes = 8 << 20;  ///< size of the files made ahead of time: 16 KiB to 1 GiB
  std::size_t memory_bytes = 32 << 20;  ///< the newest entries stay in memory up to this sum of their bytes
  raft::Index trailing = 10'000;        ///< entries before the newest snapshot that are kept for slow members
  std::size_t older_snapshots = 0;      ///< kept beside the newest, for looking at the past
  bool locks = true;                    ///< false: the caller holds the folder's lock
};

/// What one write stores, in this order. Either all of it is in the log after a crash, or nothing.
struct Batch {
  std::optional<raft::Vote> vote{};
  std::optional<raft::Index> cut_after{};  ///< entries after this one go; where `entries` begin says as much
  std::vector<raft::Entry> entries{};      ///< one after another, from at most last() + 1 on
};

/// What open() found and did. Worth a line in the daemon's log.
struct Opening {
  bool is_new = false;                   ///< nothing was ever stored here
  std::optional<UnfinishedWrite> cut{};  ///< the rest of a write that nobody was told about; it is gone
};

class Log {
 public:
  /// Opens the log, or makes one in an empty folder. `folder` outlives it. Errors: corrupt (names file and offset;
  /// nothing was changed), io, einval (locked by another process, another member's, options out of range).
  static Result<std::unique_ptr<Log>> open(Folder& folder, const Options& options);

  const Opening& opening() const { return opening_; }
  const raft::Vote& vote() const { return contents_.vote(); }
  /// The entries that can be read; last() is first() - 1 when there is none.
  raft::Index first() const { return contents_.first(); }
  raft::Index last() const { return contents_.last(); }
  /// Of an entry that can be read, or of the one before them.
  std::optional<raft::Term> term(raft::Index index) const { return contents_.term(index); }

  /// Stores the batch by one synchronous write. Errors: einval (a gap, a step back, too large; nothing happened); io:
  /// whether the batch is stored is open, and the log takes nothing more. Destroy it and open it again to find out.
  Result<void> write(const Batch& batch);
  /// Lets a log without entries go on after this one. It opens again only when a snapshot that reaches so far is
  /// stored. Errors: as write().
  Result<void> begin_after(raft::Index index, raft::Term term);
  /// Why the log takes nothing more; empty while it does.
  const std::string& broken() const { return broken_; }

  /// Entries from `from` up to and including `to`: as many as `max_bytes` allow, and one at least. Errors: einval (not
  /// from first() to last()), corrupt (names file and offset), io.
  Result<std::vector<raft::Entry>> read(raft::Index from, raft::Index to, std::size_t max_bytes);

  /// The newest snapshot stored.
  const std::optional<raft::SnapshotId>& snapshot() const { return snapshot_; }
  /// Begins a snapshot, own or a leader's. The log can be used while it is written; it is not there before
  /// store_snapshot(). Errors: einval (not newer than the newest, too many members), io.
  Result<std::unique_ptr<SnapshotWriter>> begin_snapshot(const raft::SnapshotId& id);
  /// Makes it the newest. Where the log has the snapshot's last entry, what follows that stays; otherwise the snapshot
  /// replaces the whole log, which goes on after it. A crash leaves either the old state or the new one. Errors:
  /// einval; io: the snapshot is not stored; if broken() says so, too, that is open.
  Result<void> store_snapshot(std::unique_ptr<SnapshotWriter> written);
  /// The newest snapshot's bytes. Can be read while newer ones are stored. Errors: einval (there is none), corrupt, io.
  Result<std::unique_ptr<SnapshotReader>> open_snapshot();

  /// Does one small part of what can wait: making the next segment, removing what is no longer needed. True while there
  /// is more to do. To be called when no write waits; a write that finds no segment ready makes one itself, and takes
  /// longer. Errors: io; the log can still be used. Try again later.
  Result<bool> tend();

 private:
  Log(Folder& folder, const Options& options) : folder_(folder), options_(options) {}

  struct Cut {
    raft::Index after = 0;
    raft::Term term = 0;
  };

  Result<void> recover();
  Result<void> make_sure(const Scan& scan);
  Result<void> check(const Batch& batch) const;
  Result<void> use_next_segment();
  Result<void> find_place(std::size_t length, bool has_entries);
  Result<void> append(const std::optional<raft::Vote>& vote, const std::optional<Cut>& cut,
                      const std::vector<raft::Entry>& entries);
  void follow_snapshot();
  std::unexpected<Error> break_off(const Error& error);

  Folder& folder_;
  const Options options_;
  std::shared_ptr<void> lock_;
  Opening opening_;
  Contents contents_;
  std::optional<raft::SnapshotId> snapshot_;
  std::string broken_;

  std::uint32_t oldest_segment_ = 1;
  std::uint32_t segment_ = 0;  ///< being written
  std::unique_ptr<File> file_;
  std::uint64_t next_sector_ = 0, sectors_ = 0;  ///< of file_: the next to be written, and how many there are
  SegmentMaker next_segment_;
  std::uint64_t batch_ = 0;  ///< the last one's number
  std::uint32_t chain_ = 0;  ///< and its checksum
  bool restate_ = false;     ///< the next batch begins with vote and cut, as that of a new segment does
  SectorBuffer buffer_;
  std::uint64_t snapshots_begun_ = 0;
  std::vector<std::string> old_snapshots_;
  bool folder_changed_ = false;  ///< since the last sync that succeeded
};

}  // namespace flurm::wal
