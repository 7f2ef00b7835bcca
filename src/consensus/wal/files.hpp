// wal/files.hpp — the narrow seam between the log and storage: one folder and its files.
//
// posix_files.hpp is the real one. testing/simulated_disk.hpp tears, loses, fails, fills up and rots.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace flurm::wal {

/// An open file. It stays readable after it was removed or replaced. Offsets and sizes are in bytes.
/// All errors are `io`, and name the file.
class File {
 public:
  virtual ~File() = default;
  /// Reads up to `size` bytes; fewer only where the file ends.
  virtual Result<std::size_t> read(std::uint64_t offset, char* to, std::size_t size) = 0;
  /// Writes everything, or fails and may have written any of the sectors of 512 bytes. Nothing is sure to be on disk
  /// before sync() returned.
  virtual Result<void> write(std::uint64_t offset, std::string_view bytes) = 0;
  /// write() and sync() in one. Quickest when offset, size and the memory are multiples of 512 bytes, and the place was
  /// written before.
  virtual Result<void> write_synced(std::uint64_t offset, std::string_view bytes) = 0;
  /// After a failure, what was not yet on disk may be lost, although it can still be read, and although the next sync()
  /// succeeds.
  virtual Result<void> sync() = 0;
  virtual Result<std::uint64_t> size() = 0;
};

enum class Access : std::uint8_t {
  read,
  change,  ///< reads and writes what is there
  create,  ///< new and empty; replaces what had the name
};

/// A folder. Its changes (files made, renamed, removed) are sure to be on disk only when sync() has returned; before, a
/// power cut keeps or loses each of them. Errors are `io`, except where said.
class Folder {
 public:
  virtual ~Folder() = default;
  virtual const std::string& path() const = 0;  ///< for messages
  virtual Result<std::vector<std::string>> list() = 0;
  virtual Result<std::unique_ptr<File>> open(const std::string& name, Access access) = 0;
  /// Replaces `to` if it is there: whoever opens `to` finds the old file or the new one.
  virtual Result<void> rename(const std::string& from, const std::string& to) = 0;
  /// Succeeds, too, when there is no such file.
  virtual Result<void> remove(const std::string& name) = 0;
  virtual Result<void> sync() = 0;
  /// Keeps other processes out until the handle is gone. Errors: einval while another has it.
  virtual Result<std::shared_ptr<void>> lock() = 0;
};

/// All of a file.
Result<std::string> read_file(Folder& folder, const std::string& name);
/// Puts the file there whole or not at all; it is on disk when this returns.
Result<void> replace_file(Folder& folder, const std::string& name, std::string_view bytes);
/// Removes the files whose names are `meant`; they are gone from the disk when this returns.
Result<void> remove_files(Folder& folder, const std::function<bool(const std::string& name)>& meant);

}  // namespace flurm::wal
