// daemon/path_walk.cpp — see path_walk.hpp.
#include "daemon/path_walk.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <climits>
#include <cstring>
#include <deque>
#include <filesystem>

namespace flurm::daemon {
namespace {

constexpr int kLinksMax = 40;  // as in Linux

bool has_trusted_owner(const struct stat& facts) { return facts.st_uid == 0 || facts.st_uid == geteuid(); }

/// `entry` is null if it does not exist.
bool others_can_replace(const struct stat& directory, const struct stat* entry) {
  if (!has_trusted_owner(directory)) return true;
  if ((directory.st_mode & (S_IWGRP | S_IWOTH)) == 0) return false;
  return (directory.st_mode & S_ISVTX) == 0 || entry == nullptr || !has_trusted_owner(*entry);
}

/// The root of an absolute path becomes the component "/", for which openat() ignores its directory.
void prepend_components(const std::filesystem::path& path, std::deque<std::string>& components) {
  auto at = components.begin();
  for (const std::filesystem::path& component : path)
    if (!component.empty() && component != ".") at = components.insert(at, component.string()) + 1;
}

exec::Fd locate_entry(const exec::Fd& directory, const std::string& name) {
  constexpr int kFlags = O_PATH | O_NOFOLLOW | O_CLOEXEC;
  exec::Fd entry(openat(directory.get(), name.c_str(), kFlags | O_DIRECTORY));  // only this triggers an automount
  if (entry || errno != ENOTDIR) return entry;
  return exec::Fd(openat(directory.get(), name.c_str(), kFlags));
}

std::unexpected<Error> cannot_reach(const std::string& path, int error) {
  return fail(Errc::io, "{}: {}", path, std::strerror(error));
}

}  // namespace

Result<WalkedPath> walk_path(const std::string& path) {
  std::error_code error;
  std::deque<std::string> components;
  prepend_components(std::filesystem::absolute(path, error), components);
  if (error) return cannot_reach(path, error.value());
  WalkedPath walked;
  struct stat directory{};
  for (int links = 0; !components.empty();) {
    const std::string name = components.front();
    exec::Fd entry = locate_entry(walked.directory, name);
    struct stat facts{};
    if (entry ? fstat(entry.get(), &facts) != 0 : errno != ENOENT) return cannot_reach(path, errno);
    if (name != "/" && others_can_replace(directory, entry ? &facts : nullptr)) walked.is_fixed = false;
    if (!S_ISDIR(facts.st_mode) && !S_ISLNK(facts.st_mode)) break;
    components.pop_front();
    if (S_ISDIR(facts.st_mode)) {
      walked.directory = std::move(entry);
      directory = facts;
      continue;
    }
    if (!has_trusted_owner(facts) || !has_trusted_owner(directory))
      return fail(Errc::eperm, "{}: '{}' is a symbolic link that another user controls", path, name);
    if (++links > kLinksMax) return cannot_reach(path, ELOOP);
    std::string target(PATH_MAX, '\0');
    const ssize_t size = readlinkat(entry.get(), "", target.data(), target.size());
    if (size < 0) return cannot_reach(path, errno);
    target.resize(static_cast<std::size_t>(size));
    prepend_components(target, components);
  }
  walked.owner = directory.st_uid;
  walked.rest.assign(components.begin(), components.end());
  return walked;
}

Result<exec::Fd> open_walked_file(const std::string& path, int flags, mode_t mode) {
  FLURM_TRY(const WalkedPath walked, walk_path(path));
  if (walked.rest.size() != 1) return cannot_reach(path, walked.rest.empty() ? EISDIR : ENOENT);
  exec::Fd file(openat(walked.directory.get(), walked.rest[0].c_str(),
                       flags | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, mode));
  struct stat facts{};
  if (!file || fstat(file.get(), &facts) != 0 || fcntl(file.get(), F_SETFL, flags) != 0)
    return cannot_reach(path, errno);
  if (!S_ISREG(facts.st_mode)) return fail(Errc::io, "{}: not a regular file", path);
  if (!walked.is_fixed && facts.st_nlink > 1)
    return fail(Errc::eperm, "{} is a hard link in a directory that another user controls", path);
  return file;
}

}  // namespace flurm::daemon
