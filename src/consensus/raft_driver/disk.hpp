// raft_driver/disk.hpp — what a member of the replicated log wants from its disk, done on a wal::Log in the order
// given.
//
// Blocking, and without a thread of its own. Answers come in the order of the work; some work needs none.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "raft/core.hpp"
#include "raft/types.hpp"
#include "wal/files.hpp"
#include "wal/log.hpp"

namespace flurm::member {

/// raft::Ready's vote, cut and entries.
struct Write {
  std::uint64_t number = 0;
  std::optional<raft::Vote> vote{};
  raft::Index cut_from = 0;
  std::vector<raft::Entry> entries{};
};
/// A snapshot of this member's own state machine.
struct Save {
  raft::SnapshotId id{};
  std::string state{};
};
/// Open the log again after it failed. The snapshot's state is only wanted if it is newer than entry `applied`.
struct Reopen {
  raft::Index applied = 0;
};
using Work = std::variant<Write, raft::SnapshotWrite, raft::SnapshotRead, Save, Reopen>;

/// This write and all before it are durable.
struct Written {
  std::uint64_t number = 0;
};
/// The log takes nothing more before Reopen. What was given and not answered is not done, and will not be answered.
struct Failed {
  Error error{};
};
struct PieceWritten {
  raft::SnapshotWrite piece{};
  std::string state{};  ///< with the last piece: the whole snapshot, which is durable
};
/// What still comes of this transfer is dropped.
struct PieceRefused {
  raft::SnapshotWrite piece{};
  Error error{};
};
struct PieceRead {
  raft::Message message{};
};
struct Saved {
  raft::SnapshotId id{};
  std::uint64_t bytes = 0;
};
struct NotSaved {
  Error error{};
};
struct Opened {
  raft::Stored stored{};
  std::string state{};  ///< of the snapshot, where it is wanted
};
using Answer = std::variant<Written, Failed, PieceWritten, PieceRefused, PieceRead, Saved, NotSaved, Opened>;

class Disk {
 public:
  /// `folder` outlives it.
  Disk(wal::Folder& folder, const wal::Options& options) : folder_(folder), options_(options) {}

  /// Opens the log for the first time. founders: what a new log begins with; none: it waits for a leader. Errors: as
  /// wal::Log::open().
  Result<Opened> open(const std::vector<raft::Member>& founders);
  /// What open() found, for the daemon's log.
  const wal::Opening& opening() const { return log_->opening(); }

  /// Does the work and adds the answers.
  void run(std::vector<Work> work, std::vector<Answer>& answers);
  /// Does one small part of what can wait. True while there is more.
  bool tend(std::vector<Answer>& answers);

 private:
  struct Incoming {
    std::uint64_t transfer = 0;
    std::unique_ptr<wal::SnapshotWriter> writer{};  ///< null: refused
    std::string state{};
  };
  struct Saving {
    Save save{};
    std::unique_ptr<wal::SnapshotWriter> writer{};
    std::size_t written = 0;
  };
  struct Reading {
    std::unique_ptr<wal::SnapshotReader> reader{};
    bool is_used = true;  ///< since the last snapshot was stored
  };

  Result<Opened> open_log(raft::Index applied, const std::vector<raft::Member>& founders);
  Result<void> store(wal::Batch batch);
  void fail(Error error, std::vector<Answer>& answers);
  Result<void> write(const raft::SnapshotWrite& piece);
  void take(raft::SnapshotWrite piece, std::vector<Answer>& answers);
  Result<void> read(raft::SnapshotRead& wanted);
  Result<bool> go_on_saving();
  void forget_readers();

  wal::Folder& folder_;
  const wal::Options options_;
  std::unique_ptr<wal::Log> log_;  ///< null: it failed
  std::optional<Incoming> incoming_;
  std::optional<Saving> saving_;
  std::map<raft::Index, Reading> readers_;
};

}  // namespace flurm::member
