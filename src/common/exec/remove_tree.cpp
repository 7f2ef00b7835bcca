// exec/remove_tree.cpp — see remove_tree.hpp.
//
// A subtree below a fixed depth is moved to the top directory and removed from there. Unlike climbing back through
// "..", that needs no memory per level, and cannot be led out of the tree by a concurrent rename.
#include "exec/remove_tree.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>
#include <string_view>
#include <vector>

#include "exec/fd.hpp"
#include "exec/trusted_dir.hpp"

namespace flurm::exec {
namespace {

constexpr std::size_t kOpenLevelsMax = 16;
/// A pass can fail and still make room for the next, on a full file system.
constexpr int kRemovalPassesMax = 16;
constexpr std::size_t kShownPathMax = 256;
/// STATX_ATTR_MOUNT_ROOT, since Linux 5.8.
constexpr std::uint64_t kMountRootAttribute = 0x2000;

bool is_dot_or_dot_dot(std::string_view name) { return name == "." || name == ".."; }

bool is_mount_root(int parent, const struct statx& child) {
  // The device number is only a fallback: a btrfs subvolume, which any user can create, has its own.
  if ((child.stx_attributes_mask & kMountRootAttribute) != 0) return (child.stx_attributes & kMountRootAttribute) != 0;
  struct statx above{};
  return statx(parent, "", AT_EMPTY_PATH, 0, &above) != 0 || above.stx_dev_major != child.stx_dev_major ||
         above.stx_dev_minor != child.stx_dev_minor;
}

/// An O_PATH descriptor, or none with errno.
Fd locate_directory_to_empty(int parent, const char* name) {
  Fd located(openat(parent, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct statx about{};
  if (!located || statx(located.get(), "", AT_EMPTY_PATH, STATX_MODE | STATX_UID, &about) != 0) return {};
  if (is_mount_root(parent, about)) {
    errno = EBUSY;
    return {};
  }
  // Without root, even the owner needs permission.
  if ((about.stx_mode & S_IRWXU) != S_IRWXU && about.stx_uid != 0 && about.stx_uid == geteuid())
    (void)chmod(fmt::format("/proc/self/fd/{}", located.get()).c_str(), S_IRWXU);
  return located;
}

/// One pass over a tree.
class TreeRemoval {
 public:
  void run(int parent, const std::string& name) { remove_entry(parent, name.c_str()); }

  std::uint64_t removed() const { return removed_; }
  std::uint64_t left() const { return left_; }
  /// Its path below the top, and its error.
  const std::string& first_left() const { return first_left_; }

 private:
  void remove_entry(int parent, const char* name) {
    if (unlink_entry(parent, name, 0)) return;
    if (const int error = errno; error != EISDIR && !is_directory(parent, name)) return leave(name, error);
    if (unlink_entry(parent, name, AT_REMOVEDIR)) return;
    if (errno == EBUSY) return leave(name, EBUSY);  // a mount point
    Fd located = locate_directory_to_empty(parent, name);
    if (!located) return leave(name, errno);
    if (levels_.size() == kOpenLevelsMax) return move_to_top(parent, name);
    const std::uint64_t left_before = left_;
    if (!empty_directory(std::move(located), name)) return leave(name, errno);
    if (!unlink_entry(parent, name, AT_REMOVEDIR) && left_ == left_before) leave(name, errno);
  }

  /// False, with errno, if it cannot be read.
  bool empty_directory(Fd located, const char* name) {
    Fd opened(openat(located.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    const std::unique_ptr<DIR, int (*)(DIR*)> stream(opened ? fdopendir(opened.get()) : nullptr, closedir);
    if (!stream) return false;
    const int directory = opened.release();
    located.reset();
    const bool is_top = levels_.empty();
    if (is_top) top_ = directory;
    levels_.push_back(name);
    while (const dirent* entry = readdir(stream.get()))
      if (!is_dot_or_dot_dot(entry->d_name) && !(is_top && was_moved(entry->d_name)))
        remove_entry(directory, entry->d_name);
    for (std::uint64_t next = 0; is_top && next < moved_; ++next) remove_entry(top_, moved_name(next).c_str());
    levels_.pop_back();
    return true;
  }

  void move_to_top(int parent, const char* name) {
    if (moved_prefix_.empty()) moved_prefix_ = unique_name(".removing");
    if (renameat(parent, name, top_, moved_name(moved_).c_str()) != 0) return leave(name, errno);
    ++moved_;
  }

  bool unlink_entry(int parent, const char* name, int flags) {
    if (unlinkat(parent, name, flags) != 0) return errno == ENOENT;
    ++removed_;
    return true;
  }

  void leave(const char* name, int error) {
    if (error == ENOENT || left_++ > 0) return;
    for (std::size_t level = 1; level < levels_.size(); ++level) first_left_.append("/").append(levels_[level]);
    if (!levels_.empty()) first_left_.append("/").append(name);
    // A user chose these names, and they go to the log and into a node's reason.
    if (first_left_.size() > kShownPathMax) first_left_.replace(kShownPathMax, std::string::npos, "...");
    std::ranges::replace_if(first_left_, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    first_left_.append(": ").append(std::strerror(error));
  }

  static bool is_directory(int parent, const char* name) {
    struct stat about{};
    return fstatat(parent, name, &about, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(about.st_mode);
  }
  bool was_moved(std::string_view name) const { return moved_ > 0 && name.starts_with(moved_prefix_); }
  std::string moved_name(std::uint64_t number) const { return fmt::format("{}.{}", moved_prefix_, number); }

  int top_ = -1;
  std::vector<const char*> levels_;  ///< names of the open directories
  std::string moved_prefix_, first_left_;
  std::uint64_t moved_ = 0, removed_ = 0, left_ = 0;
};

}  // namespace

Result<void> remove_tree_at(int parent, const std::string& name, const std::string& shown) {
  if (!is_entry_name(name)) return fail(Errc::io, "cannot remove '{}': it does not end in a file name", shown);
  // An entry that was removed may have been recreated, so passes are counted even while they make progress.
  for (int pass = 1;; ++pass) {
    TreeRemoval removal;
    removal.run(parent, name);
    if (removal.left() == 0) return {};
    if (removal.removed() > 0 && pass < kRemovalPassesMax) continue;
    return fail(Errc::io, "cannot remove {}{}{}", shown, removal.first_left(),
                removal.left() > 1 ? fmt::format(" (and {} more)", removal.left() - 1) : "");
  }
}

Result<void> remove_tree(const std::string& path) {
  const std::string whole = path.substr(0, path.find_last_not_of('/') + 1);
  const std::size_t name_at = whole.rfind('/') + 1;
  const Fd parent(open(name_at == 0 ? "." : whole.substr(0, name_at).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!parent && errno == ENOENT) return {};
  if (!parent) return fail(Errc::io, "cannot remove {}: {}", whole, std::strerror(errno));
  return remove_tree_at(parent.get(), whole.substr(name_at), whole);
}

}  // namespace flurm::exec
