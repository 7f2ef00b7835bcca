// exec/trusted_dir.cpp — see trusted_dir.hpp.
#include "exec/trusted_dir.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>

#include "exec/remove_tree.hpp"
#include "exec/trusted_path.hpp"

namespace flurm::exec {
namespace {

std::unexpected<Error> with_errno(int error, std::unexpected<Error> failure) {
  errno = error;
  return failure;
}

std::unexpected<Error> untrusted(const std::string& why) { return with_errno(EPERM, fail(Errc::eperm, "{}", why)); }

bool change_owner(int fd, FileOwner owner) {
  return geteuid() != 0 || fchownat(fd, "", owner.uid, owner.gid, AT_EMPTY_PATH) == 0;
}

}  // namespace

std::string path_of_descriptor(int fd) { return fmt::format("/proc/self/fd/{}", fd); }

bool is_entry_name(std::string_view name) {
  return !name.empty() && name != "." && name != ".." && !name.contains('/') && !name.contains('\0');
}

std::string unique_name(std::string_view prefix) {
  // The clock is left only if the kernel has no entropy yet, when no user has logged in either.
  auto bits = static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count());
  (void)!getrandom(&bits, sizeof bits, GRND_NONBLOCK);
  return fmt::format("{}.{:016x}", prefix, bits);
}

Result<TrustedDir> TrustedDir::open(const std::string& path, uid_t also_trusted) {
  FLURM_TRY(ResolvedPath resolved, resolve_path(path, {also_trusted}));
  if (!S_ISDIR(resolved.about.st_mode)) return with_errno(ENOTDIR, fail(Errc::io, "{} is not a directory", path));
  if (resolved.weakness.empty()) resolved.weakness = why_others_can_write(path, resolved.about, {also_trusted});
  if (!resolved.weakness.empty()) return untrusted(resolved.weakness);
  return TrustedDir(std::move(resolved.file), path);
}

Result<TrustedDir> TrustedDir::open_configured(const std::string& path) {
  Fd fd(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (fd) return TrustedDir(std::move(fd), path);
  const int error = errno;
  return with_errno(error, fail(Errc::io, "{}: {}", path, std::strerror(error)));
}

std::string TrustedDir::path(std::string_view name) const { return fmt::format("{}/{}", path_, name); }

std::string TrustedDir::descriptor_path(std::string_view name) const {
  return name.empty() ? path_of_descriptor(fd()) : fmt::format("{}/{}", path_of_descriptor(fd()), name);
}

std::unexpected<Error> TrustedDir::failure(std::string_view name, int error) const {
  return with_errno(error, fail(Errc::io, "{}: {}", path(name), std::strerror(error)));
}

Result<Fd> TrustedDir::locate(const std::string& name, mode_t type) const {
  if (!is_entry_name(name)) return failure(name, EINVAL);
  Fd entry(openat(fd(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat about{};
  if (!entry || fstat(entry.get(), &about) != 0) return failure(name, errno);
  if ((about.st_mode & S_IFMT) != type) {
    const char* wanted = type == S_IFDIR ? "directory" : type == S_IFREG ? "regular file" : "symbolic link";
    return untrusted(fmt::format("{} is not a {}", path(name), wanted));
  }
  if (type == S_IFLNK) about.st_mode = 0;  // a link's permissions mean nothing
  if (const std::string why = why_others_can_write(path(name), about); !why.empty()) return untrusted(why);
  if (type != S_IFDIR && about.st_nlink > 1) return untrusted(path(name) + " has several hard links");
  return entry;
}

Result<TrustedDir> TrustedDir::subdirectory(const std::string& name) const {
  FLURM_TRY(Fd entry, locate(name, S_IFDIR));
  return TrustedDir(std::move(entry), path(name));
}

Result<TrustedDir> TrustedDir::create_directory(const std::string& name, mode_t mode) const {
  if (!is_entry_name(name)) return failure(name, EINVAL);
  if (mkdirat(fd(), name.c_str(), mode & ~static_cast<mode_t>(S_IWGRP | S_IWOTH)) != 0) return failure(name, errno);
  auto made = subdirectory(name);
  if (!made && made.error().code == Errc::eperm) {  // a file server that maps root to another user
    unlinkat(fd(), name.c_str(), AT_REMOVEDIR);
    return with_errno(EPERM, fail(Errc::io, "{}", made.error().text));
  }
  if (!made) return made;
  const Fd opened(openat(made->fd(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened || fchmod(opened.get(), mode) != 0) return failure(name, errno);
  return made;
}

Result<TrustedDir> TrustedDir::ensure_directory(const std::string& name, mode_t mode) const {
  auto made = create_directory(name, mode);
  if (made || errno != EEXIST) return made;
  return subdirectory(name);
}

Result<TrustedDir> TrustedDir::claim_directory(const std::string& name, mode_t mode) const {
  constexpr int kTriesMax = 100;  // the entry can be recreated, or removed, between two calls
  for (int tries = 1;; ++tries) {
    auto claimed = ensure_directory(name, mode);
    const bool is_foreign = !claimed && claimed.error().code == Errc::eperm;
    if (claimed || (!is_foreign && errno != ENOENT) || tries == kTriesMax) return claimed;
    if (is_foreign) FLURM_TRY_VOID(move_aside(name));
  }
}

Result<void> TrustedDir::give_to(FileOwner owner) && {
  const Fd given = std::move(fd_);
  if (!change_owner(given.get(), owner)) return failure("", errno);
  return {};
}

Result<Fd> TrustedDir::create_file(const std::string& name, mode_t mode, std::optional<FileOwner> owner) const {
  if (!is_entry_name(name)) return failure(name, EINVAL);
  Fd file(openat(fd(), name.c_str(), O_RDWR | O_CREAT | O_EXCL | O_NOCTTY | O_CLOEXEC, mode & S_IRWXU));
  if (!file) return failure(name, errno);
  if ((!owner || change_owner(file.get(), *owner)) && fchmod(file.get(), mode) == 0) return file;
  const int error = errno;
  unlinkat(fd(), name.c_str(), 0);
  return failure(name, error);
}

Result<void> TrustedDir::write_new_file(const std::string& name, std::string_view bytes, mode_t mode,
                                        std::optional<FileOwner> owner) const {
  // The owner changes last, so that root does not write to a user's file.
  FLURM_TRY(const Fd file, create_file(name, mode & S_IRWXU));
  if (write_all(file.get(), bytes) && (!owner || change_owner(file.get(), *owner)) && fchmod(file.get(), mode) == 0)
    return {};
  const int error = errno;
  unlinkat(fd(), name.c_str(), 0);
  return failure(name, error);
}

Result<void> TrustedDir::replace_file(const std::string& name, std::string_view bytes, mode_t mode) const {
  const std::string temporary = unique_name(name);
  FLURM_TRY_VOID(write_new_file(temporary, bytes, mode));
  if (rename(temporary, name)) return {};
  const int error = errno;
  unlinkat(fd(), temporary.c_str(), 0);
  return failure(name, error);
}

Result<Fd> TrustedDir::open_file(const std::string& name, int flags) const {
  // Opening a FIFO or a device has effects, so the type is checked first.
  FLURM_TRY(const Fd entry, locate(name, S_IFREG));
  Fd file(::open(path_of_descriptor(entry.get()).c_str(), (flags & (O_ACCMODE | O_APPEND)) | O_NOCTTY | O_CLOEXEC));
  if (!file) return failure(name, errno);
  return file;
}

Result<std::string> TrustedDir::read_file(const std::string& name, std::size_t size_max) const {
  FLURM_TRY(const Fd entry, locate(name, S_IFREG));
  const std::string through = path_of_descriptor(entry.get());
  auto bytes = exec::read_file(through, size_max);
  if (!bytes && bytes.error().text.starts_with(through)) bytes.error().text.replace(0, through.size(), path(name));
  return bytes;
}

Result<void> TrustedDir::create_link(const std::string& name, const std::string& target) const {
  if (!is_entry_name(name)) return failure(name, EINVAL);
  if (symlinkat(target.c_str(), fd(), name.c_str()) != 0) return failure(name, errno);
  return {};
}

Result<std::string> TrustedDir::read_link(const std::string& name) const {
  FLURM_TRY(const Fd entry, locate(name, S_IFLNK));
  std::array<char, PATH_MAX> target{};
  const ssize_t size = readlinkat(entry.get(), "", target.data(), target.size());
  if (size < 0) return failure(name, errno);
  return std::string(target.data(), static_cast<std::size_t>(size));
}

Result<Fd> TrustedDir::locate_socket(const std::string& name) const {
  if (!is_entry_name(name)) return failure(name, EINVAL);
  Fd entry(openat(fd(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat about{};
  if (!entry || fstat(entry.get(), &about) != 0) return failure(name, errno);
  if (!S_ISSOCK(about.st_mode) || about.st_nlink > 1) return untrusted(path(name) + " is not a socket with one link");
  return entry;
}

Result<Fd> TrustedDir::lock() const {
  Fd opened(openat(fd(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened || flock(opened.get(), LOCK_EX) != 0) return failure("", errno);
  return opened;
}

bool TrustedDir::is_same_as(const TrustedDir& other) const {
  struct stat ours{}, theirs{};
  return fstat(fd(), &ours) == 0 && fstat(other.fd(), &theirs) == 0 && ours.st_dev == theirs.st_dev &&
         ours.st_ino == theirs.st_ino;
}

bool TrustedDir::contains(const std::string& name) const {
  struct stat about{};
  return is_entry_name(name) && fstatat(fd(), name.c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0;
}

Result<std::vector<std::string>> TrustedDir::names(std::size_t count_max) const {
  Fd opened(openat(fd(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(opened ? fdopendir(opened.get()) : nullptr, closedir);
  if (!stream) return failure("", errno);
  opened.release();
  std::vector<std::string> found;
  while (found.size() < count_max) {
    const dirent* entry = readdir(stream.get());
    if (entry == nullptr) break;
    if (is_entry_name(entry->d_name)) found.emplace_back(entry->d_name);
  }
  return found;
}

Result<void> TrustedDir::rename(const std::string& from, const std::string& to) const {
  if (!is_entry_name(from) || !is_entry_name(to)) return failure(from, EINVAL);
  if (renameat(fd(), from.c_str(), fd(), to.c_str()) != 0) return failure(from, errno);
  return {};
}

Result<void> TrustedDir::move_aside(const std::string& name) const {
  auto moved = rename(name, unique_name(name + ".untrusted"));
  return moved || errno == ENOENT ? Result<void>() : moved;
}

Result<void> TrustedDir::remove(const std::string& name) const {
  if (!is_entry_name(name)) return failure(name, EINVAL);
  if (unlinkat(fd(), name.c_str(), 0) == 0 || errno == ENOENT) return {};
  if (errno == EISDIR && (unlinkat(fd(), name.c_str(), AT_REMOVEDIR) == 0 || errno == ENOENT)) return {};
  return failure(name, errno);
}

Result<void> TrustedDir::remove_tree(const std::string& name) const { return remove_tree_at(fd(), name, path(name)); }

}  // namespace flurm::exec
