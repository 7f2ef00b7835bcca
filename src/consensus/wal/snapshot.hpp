// wal/snapshot.hpp — a snapshot's file: written in pieces, whole or not there, checked piece by piece when it is read.
//
// `snapshot-` and the index of its last entry in 20 digits. Little-endian, checksums CRC32C.
//
//   head:    u32 checksum of the rest of the head, u32 version, 8 bytes "FLURMSNP", u64 length of the state, u64
//   member,
//            u64 last batch of the log when it was stored, u64 index, u64 term, u64 members since, u32 members, u32
//            length of the head; for each member u64 id, u32 votes (0 or 1), u32 length of the address, the address
//   pieces:  u32 checksum (begun with the index and the piece's number), 64 KiB of the state; the last is shorter
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "raft/types.hpp"
#include "wal/files.hpp"

namespace flurm::wal {

constexpr std::size_t kMembersMax = 1000;
constexpr std::size_t kAddressBytesMax = 1024;

std::string snapshot_name(raft::Index index);
/// The index in such a name. nullopt: it is none.
std::optional<raft::Index> snapshot_index(std::string_view name);

/// Log::begin_snapshot() gives it, and Log::store_snapshot() takes it. Given up when it goes before that. Goes before
/// the log does.
class SnapshotWriter {
 public:
  ~SnapshotWriter();
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  const raft::SnapshotId& id() const { return id_; }
  std::uint64_t size() const { return size_; }  ///< bytes added so far
  /// The next bytes of the state, as many as suit the caller. Syncs now and then, so that the end of a large one does
  /// not keep the log waiting. Errors: io (a full disk, too); the snapshot can only be given up then.
  Result<void> add(std::string_view bytes);

 private:
  friend class Log;
  SnapshotWriter(Folder& folder, std::string file, raft::MemberId member, raft::SnapshotId id);
  Result<void> begin();
  /// The file is whole and on disk, still under its temporary name. batch: the log's last one.
  Result<void> finish(std::uint64_t batch);
  Result<void> put_piece();

  Folder& folder_;
  const std::string name_;
  const raft::MemberId member_;
  const raft::SnapshotId id_;
  std::unique_ptr<File> file_;
  std::string piece_;
  std::uint64_t size_ = 0, end_ = 0, unsynced_ = 0;
  bool failed_ = false, renamed_ = false;
};

class SnapshotReader {
 public:
  /// Checks the head and the file's size. Errors: corrupt (names the file), io.
  static Result<std::unique_ptr<SnapshotReader>> open(Folder& folder, const std::string& name);

  const raft::SnapshotId& id() const { return id_; }
  raft::MemberId member() const { return member_; }
  std::uint64_t batch() const { return batch_; }  ///< last batch of the log when it was stored
  std::uint64_t size() const { return size_; }    ///< of the state, in bytes
  /// The state's bytes from `offset` on, `max` at most (64 KiB and multiples suit best); none at its end. Errors:
  /// corrupt (names file and offset), io.
  Result<std::string> read(std::uint64_t offset, std::size_t max);

 private:
  SnapshotReader() = default;
  Result<void> read_head();

  std::string path_;
  std::unique_ptr<File> file_;
  raft::SnapshotId id_;
  raft::MemberId member_ = 0;
  std::uint64_t batch_ = 0, size_ = 0, begin_ = 0;
};

}  // namespace flurm::wal
