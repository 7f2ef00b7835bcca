// exec/trusted_dir.hpp — an open directory of the daemon, in which it works without resolving a path again.
#pragma once
#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "exec/fd.hpp"

namespace flurm::exec {

/// Whether `name` is one component of a path, other than "." and "..".
bool is_entry_name(std::string_view name);
/// `prefix` with a suffix that nobody can guess.
std::string unique_name(std::string_view prefix);

/// A path that leads through a descriptor of this process.
std::string path_of_descriptor(int fd);

/// Who gets a new file. A daemon that is not root keeps its files.
struct FileOwner {
  uid_t uid = static_cast<uid_t>(-1);  ///< -1: unchanged
  gid_t gid = static_cast<gid_t>(-1);
};

/// Every `name` is one component. No operation follows a symbolic link, and none uses an entry that belongs to anybody
/// but root or the effective user. Modes are exact, whatever the umask. Any thread may call the operations.
/// Errors: io; eperm if a check fails. errno is set, so that callers can tell ENOENT and EEXIST.
class TrustedDir {
 public:
  /// Fails unless only root, the effective user and `also_trusted` can write the directory or change what `path` leads
  /// to. A sticky directory such as /tmp may be above it. See resolve_path().
  static Result<TrustedDir> open(const std::string& path, uid_t also_trusted = 0);
  /// For a directory that the configuration names and that must be used even if it fails that check, such as
  /// SlurmdSpoolDir; the daemon reports that when it starts. Its entries are checked as usual. One system call.
  static Result<TrustedDir> open_configured(const std::string& path);

  /// For messages, and for processes that need a name.
  const std::string& path() const { return path_; }
  std::string path(std::string_view name) const;
  /// An O_PATH descriptor, for *at() calls that this class lacks.
  int fd() const { return fd_.get(); }
  /// A path that leads through the descriptor, for calls without an *at() form: mount(), bind(), connect().
  std::string descriptor_path(std::string_view name = {}) const;

  /// An existing directory that only its owner can write.
  Result<TrustedDir> subdirectory(const std::string& name) const;
  /// A new directory; EEXIST if the name is taken.
  Result<TrustedDir> create_directory(const std::string& name, mode_t mode) const;
  /// One of the two. An existing directory keeps its mode.
  Result<TrustedDir> ensure_directory(const std::string& name, mode_t mode) const;
  /// The same, but an entry that fails the check is first renamed to `name`.untrusted.SUFFIX, and left to its owner.
  Result<TrustedDir> claim_directory(const std::string& name, mode_t mode) const;
  /// Changes the owner of this directory, after which it is no longer trusted: fill it first.
  Result<void> give_to(FileOwner owner) &&;

  /// A new file, open for reading and writing; EEXIST if the name is taken.
  Result<Fd> create_file(const std::string& name, mode_t mode, std::optional<FileOwner> owner = {}) const;
  /// create_file() with contents.
  Result<void> write_new_file(const std::string& name, std::string_view bytes, mode_t mode,
                              std::optional<FileOwner> owner = {}) const;
  /// Writes a new file under a temporary name, and renames it; not synced.
  Result<void> replace_file(const std::string& name, std::string_view bytes, mode_t mode) const;
  /// An existing regular file with one link. flags: O_RDONLY, O_WRONLY or O_RDWR, and optionally O_APPEND.
  Result<Fd> open_file(const std::string& name, int flags) const;
  /// The contents of such a file. Errors: also corrupt, above `size_max` bytes.
  Result<std::string> read_file(const std::string& name, std::size_t size_max) const;

  Result<void> create_link(const std::string& name, const std::string& target) const;
  Result<std::string> read_link(const std::string& name) const;

  /// An O_PATH descriptor of a socket with one link, of any owner. Check the peer after connecting.
  Result<Fd> locate_socket(const std::string& name) const;

  /// Waits for an exclusive flock(), which lasts as long as the result. Whoever can read the directory can hold it.
  Result<Fd> lock() const;
  bool is_same_as(const TrustedDir& other) const;
  /// Whether there is an entry of any type and owner.
  bool contains(const std::string& name) const;
  /// The entries, in no order; at most `count_max` of them.
  Result<std::vector<std::string>> names(std::size_t count_max = 1'000'000) const;
  /// Replaces `to`.
  Result<void> rename(const std::string& from, const std::string& to) const;
  /// Frees a name, as claim_directory() does. A missing entry is no error.
  Result<void> move_aside(const std::string& name) const;
  /// Removes a file or an empty directory, of any owner. A missing one is no error.
  Result<void> remove(const std::string& name) const;
  /// See exec::remove_tree(), which this is like.
  Result<void> remove_tree(const std::string& name) const;

 private:
  TrustedDir(Fd fd, std::string path) : fd_(std::move(fd)), path_(std::move(path)) {}
  /// An O_PATH descriptor of an entry of that type (S_IFDIR, S_IFREG or S_IFLNK) that no other user controls.
  Result<Fd> locate(const std::string& name, mode_t type) const;
  std::unexpected<Error> failure(std::string_view name, int error) const;

  Fd fd_;
  std::string path_;
};

}  // namespace flurm::exec
