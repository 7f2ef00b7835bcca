// daemon/folders.cpp — see folders.hpp.
#include "daemon/folders.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <ranges>

#include "base/log_file.hpp"
#include "daemon/path_walk.hpp"
#include "exec/new_file.hpp"

namespace flurm::daemon {
namespace {

std::unexpected<Error> failed(const std::string& path) { return fail(Errc::io, "{}: {}", path, std::strerror(errno)); }

std::string folder_of(const std::string& path) { return std::filesystem::path(path).parent_path().string(); }
std::string name_of(const std::string& path) { return std::filesystem::path(path).filename().string(); }

bool is_root_for(const User& user) { return geteuid() == 0 && user.uid != 0; }

bool give(int fd, const User& user) {
  return !is_root_for(user) || fchownat(fd, "", user.uid, user.gid, AT_EMPTY_PATH) == 0;
}

/// The directories change their owner only when all of them exist, from the innermost outwards.
Result<void> make_folder_as_root(const std::string& path, const User& user, mode_t mode) {
  const Result<WalkedPath> walked = walk_path(path);
  if (!walked || walked->owner == user.uid) return {};
  std::vector<exec::Fd> made;
  int error = 0;
  for (const std::string& name : walked->rest) {
    const bool is_last = &name == &walked->rest.back();
    const int parent = made.empty() ? walked->directory.get() : made.back().get();
    if (mkdirat(parent, name.c_str(), is_last ? mode : 0755) != 0) {
      error = is_last && errno == EEXIST ? 0 : errno;
      break;
    }
    made.emplace_back(openat(parent, name.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!made.back()) return failed(path);
  }
  for (const exec::Fd& directory : made | std::views::reverse)
    if (!give(directory.get(), user)) return failed(path);
  if (error != 0) return fail(Errc::io, "cannot create {}: {}", path, std::strerror(error));
  return {};
}

/// The name is looked up again, because a hard link to another file could have been removed after it was opened.
bool is_only_name_of_roots_file(int directory, const std::string& name, const exec::Fd& file) {
  struct stat opened{}, named{};
  return fstat(file.get(), &opened) == 0 && S_ISREG(opened.st_mode) && opened.st_uid == 0 && opened.st_nlink == 1 &&
         fstatat(directory, name.c_str(), &named, AT_SYMLINK_NOFOLLOW) == 0 && named.st_dev == opened.st_dev &&
         named.st_ino == opened.st_ino && named.st_nlink == 1;
}

Result<void> make_log_file_as_root(const std::string& path, const User& user) {
  const Result<WalkedPath> parent = walk_path(folder_of(path) + "/.");
  if (!parent || !parent->rest.empty()) return {};
  const int directory = parent->directory.get();
  const std::string name = name_of(path);
  exec::Fd file(openat(directory, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  if (!file && parent->owner == user.uid) return {};
  if (!file)
    file = exec::Fd(openat(directory, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, new_log_mode(path)));
  if (!file || (is_only_name_of_roots_file(directory, name, file) && !give(file.get(), user))) return failed(path);
  return {};
}

Result<exec::Fd> open_pid_directory(const std::string& path, const User& user) {
  const std::string folder = std::filesystem::path(path).replace_filename(".");
  if (!is_root_for(user)) {
    exec::Fd directory(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!directory) return failed(path);
    return directory;
  }
  FLURM_TRY(WalkedPath walked, walk_path(folder));
  if (walked.owner == user.uid || !walked.rest.empty())
    return fail(Errc::eperm, "{} must be written by {}", path, user.name);
  return std::move(walked.directory);
}

/// Readers see the old text or the new one, never a part.
Result<void> replace_pid_file(const exec::Fd& directory, const std::string& path, const User& user,
                              const std::string& text) {
  FLURM_TRY(exec::NewFile file,
            exec::NewFile::replacing(exec::Fd(fcntl(directory.get(), F_DUPFD_CLOEXEC, 0)), path, 0644));
  if (fchmod(file.fd(), 0644) != 0 || !give(file.fd(), user)) return failed(path);
  FLURM_TRY_VOID(file.write(text));
  return file.commit();
}

Result<void> put_pid_file(const std::string& path, const User& user, const std::string& text) {
  FLURM_TRY_VOID(make_folder(folder_of(path), user));
  FLURM_TRY(const exec::Fd directory, open_pid_directory(path, user));
  Result<void> replaced = replace_pid_file(directory, path, user, text);
  if (replaced) return {};
  // The directory is root's and this process no longer is, or it lacks CAP_CHOWN.
  const exec::Fd there(
      openat(directory.get(), name_of(path).c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  struct stat info{};
  if (!there || fstat(there.get(), &info) != 0 || info.st_nlink != 1) return replaced;
  if (ftruncate(there.get(), 0) != 0 || !exec::write_all(there.get(), text)) return failed(path);
  return {};
}

}  // namespace

Result<void> make_folder(const std::string& path, const User& user, mode_t mode) {
  if (path.empty()) return {};
  if (is_root_for(user)) return make_folder_as_root(path, user, mode);
  if (access(path.c_str(), F_OK) == 0) return {};
  FLURM_TRY_VOID(make_folder(folder_of(path), user));
  if (mkdir(path.c_str(), mode) == 0 || errno == EEXIST) return {};
  const int error = errno;
  const std::string advice =
      error == EACCES ? fmt::format("; as root, run 'install -d -o {} {}'", user.name, path) : "";
  return fail(Errc::io, "cannot create {}: {}{}", path, std::strerror(error), advice);
}

Result<void> check_folder(const std::string& path, const User& user, const std::string& what) {
  struct stat info{};
  if (stat(path.c_str(), &info) != 0) return fail(Errc::io, "{} ({}): {}", path, what, std::strerror(errno));
  if (!S_ISDIR(info.st_mode)) return fail(Errc::io, "{} ({}) is not a directory", path, what);
  if (access(path.c_str(), R_OK | W_OK | X_OK) == 0) return {};
  return fail(Errc::eperm,
              "{} ({}) is owned by {} and is not writable by {}: run 'chown -R {} {}', or configure another directory",
              path, what, auth::user_name(info.st_uid), user.name, user.name, path);
}

Result<void> make_log_file(const std::string& path, const User& user) {
  FLURM_TRY_VOID(make_folder(folder_of(path), user));
  if (is_root_for(user)) return make_log_file_as_root(path, user);
  const exec::Fd file(open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC,
                           new_log_mode(path)));
  if (!file && errno != ELOOP && errno != ENXIO) return failed(path);  // a link, or a pipe that nobody reads yet
  return {};
}

Result<void> write_pid_file(const std::string& path, const User& user) {
  return put_pid_file(path, user, std::to_string(getpid()) + "\n");
}

Result<void> reserve_pid_file(const std::string& path, const User& user) {
  // An existing file may be that of a running slurmdbd.
  return access(path.c_str(), F_OK) == 0 ? Result<void>() : put_pid_file(path, user, "");
}

void remove_pid_file(const char* path) {
  if (unlink(path) == 0) return;
  if (const int fd = open(path, O_WRONLY | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC); fd >= 0)
    close(fd);
}

}  // namespace flurm::daemon
