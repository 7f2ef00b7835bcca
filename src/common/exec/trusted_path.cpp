// exec/trusted_path.cpp — see trusted_path.hpp.
#include "exec/trusted_path.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>

namespace flurm::exec {
namespace {

constexpr int kPathLinksMax = 40;  // as in the kernel

bool is_trusted_owner(uid_t uid, const AlsoTrusted& also_trusted) {
  return uid == 0 || uid == also_trusted.uid || uid == geteuid() ||
         std::ranges::count(also_trusted.more_uids, uid) != 0;
}

std::unexpected<Error> unresolved(const std::string& path, int error) {
  auto failure = fail(Errc::io, "{}: {}", path, std::strerror(error));
  errno = error;
  return failure;
}

/// A file on the way. `path` has no symbolic links before its last component.
struct PathStop {
  Fd file;
  struct stat about{};
  std::filesystem::path path;

  /// False, with errno, if it fails.
  bool locate(int parent, const char* name) {
    file = Fd(openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC));
    // O_DIRECTORY triggers an automount.
    if (!file || fstat(file.get(), &about) != 0) return false;
    if (!S_ISDIR(about.st_mode)) return true;
    file = Fd(openat(parent, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    return file && fstat(file.get(), &about) == 0;
  }
};

std::string why_others_can_replace(const PathStop& directory, const PathStop& entry, const AlsoTrusted& also_trusted) {
  std::string why = why_others_can_write(directory.path, directory.about, also_trusted);
  if (why.empty() || (directory.about.st_mode & S_ISVTX) == 0 ||
      !is_trusted_owner(directory.about.st_uid, also_trusted))
    return why;
  if (!is_trusted_owner(entry.about.st_uid, also_trusted))
    return fmt::format("{} is owned by UID {}", entry.path.string(), entry.about.st_uid);
  // Anybody may have made a hard link.
  return S_ISDIR(entry.about.st_mode) || entry.about.st_nlink == 1 ? "" : why;
}

}  // namespace

std::string why_others_can_write(const std::string& path, const struct stat& about, const AlsoTrusted& also_trusted) {
  if (also_trusted.everybody) return {};
  if (!is_trusted_owner(about.st_uid, also_trusted)) return fmt::format("{} is owned by UID {}", path, about.st_uid);
  if ((about.st_mode & S_IWOTH) != 0) return fmt::format("{} is writable by all users", path);
  // With an access control list, these bits are the most that any of its entries grants.
  if ((about.st_mode & S_IWGRP) != 0 && std::ranges::count(also_trusted.gids, about.st_gid) == 0)
    return fmt::format("{} is writable by its group", path);
  return {};
}

Result<ResolvedPath> resolve_path(const std::string& path, const AlsoTrusted& also_trusted) {
  std::error_code error;
  std::string rest = std::filesystem::absolute(path, error).string();
  if (error) return unresolved(path, error.value());
  PathStop at;
  std::string weakness;
  for (int links = 0; !rest.empty();) {
    if (rest.front() == '/') {
      if (!at.locate(AT_FDCWD, "/")) return unresolved(path, errno);
      at.path = "/";
      rest.erase(0, rest.find_first_not_of('/'));
      continue;
    }
    const std::string name = rest.substr(0, rest.find('/'));
    rest.erase(0, rest.find_first_not_of('/', name.size()));
    PathStop next;
    if (!next.locate(at.file.get(), name.c_str())) return unresolved(path, errno);
    next.path = (at.path / name).lexically_normal();
    if (weakness.empty()) weakness = why_others_can_replace(at, next, also_trusted);
    if (!S_ISLNK(next.about.st_mode)) {
      at = std::move(next);
      continue;
    }
    if (++links > kPathLinksMax) return unresolved(path, ELOOP);
    std::array<char, PATH_MAX> target{};
    const ssize_t size = readlinkat(next.file.get(), "", target.data(), target.size());
    if (size <= 0) return unresolved(path, size < 0 ? errno : ENOENT);
    rest.insert(0, std::string(target.data(), static_cast<std::size_t>(size)) + "/");
  }
  return ResolvedPath{.file = std::move(at.file), .about = at.about, .weakness = std::move(weakness)};
}

}  // namespace flurm::exec
