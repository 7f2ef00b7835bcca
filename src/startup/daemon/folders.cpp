// daemon/folders.cpp — see folders.hpp.
//
// Folders may belong to the user already, who could put a link where root is about to work. So whatever changes hands
// is opened first, without following links, and changed through its descriptor.
#include "daemon/folders.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/log_file.hpp"

namespace flurm::daemon {
namespace {

class File {
 public:
  explicit File(int fd) : fd_(fd) {}
  ~File() {
    if (fd_ >= 0) close(fd_);
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  int get() const { return fd_; }
  explicit operator bool() const { return fd_ >= 0; }

 private:
  int fd_;
};

std::unexpected<Error> failed(const std::string& path) { return fail(Errc::io, "{}: {}", path, std::strerror(errno)); }

std::string folder_of(const std::string& path) { return std::filesystem::path(path).parent_path().string(); }

bool give(int fd, const User& user) { return geteuid() != 0 || user.uid == 0 || fchown(fd, user.uid, user.gid) == 0; }

}  // namespace

Result<void> make_folder(const std::string& path, const User& user, mode_t mode) {
  if (path.empty() || access(path.c_str(), F_OK) == 0) return {};
  FLURM_TRY_VOID(make_folder(folder_of(path), user));
  if (mkdir(path.c_str(), mode) != 0) {
    if (errno == EEXIST) return {};
    const std::string advice =
        errno == EACCES ? fmt::format("; as root, run 'install -d -o {} {}'", user.name, path) : "";
    return fail(Errc::io, "cannot create {}: {}{}", path, std::strerror(errno), advice);
  }
  const File made(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!made || !give(made.get(), user)) return failed(path);
  return {};
}

Result<void> give_folder(const std::string& path, const User& user) {
  if (geteuid() != 0 || user.uid == 0) return {};
  std::error_code error;
  const auto give_one = [&](const std::string& one) { return lchown(one.c_str(), user.uid, user.gid) == 0; };
  for (const auto& entry : std::filesystem::recursive_directory_iterator(path, error))
    if (!give_one(entry.path().string())) return failed(entry.path().string());
  if (error) return fail(Errc::io, "{}: {}", path, error.message());
  return give_one(path) ? Result<void>() : failed(path);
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
  const File file(open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC,
                       new_log_mode(path)));
  if (!file && (errno == ELOOP || errno == ENXIO)) return {};  // a link, or a pipe that nobody reads yet
  struct stat info{};
  if (!file || fstat(file.get(), &info) != 0) return failed(path);
  if (S_ISREG(info.st_mode) && info.st_nlink == 1 && info.st_uid == 0 && !give(file.get(), user)) return failed(path);
  return {};
}

Result<void> write_pid_file(const std::string& path, const User& user) {
  FLURM_TRY_VOID(make_folder(folder_of(path), user));
  const std::string text = std::to_string(getpid()) + "\n";
  const std::string beside = path + ".new";
  unlink(beside.c_str());
  // Who reads it sees the old number or the new one, never half of it.
  if (const File made(open(beside.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644)); made) {
    if (fchmod(made.get(), 0644) == 0 && give(made.get(), user) &&
        write(made.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
        rename(beside.c_str(), path.c_str()) == 0)
      return {};
    const int error = errno;
    unlink(beside.c_str());
    errno = error;
    return failed(path);
  }
  // In a folder of root's, which a successor finds when it is no longer root.
  const File there(open(path.c_str(), O_WRONLY | O_TRUNC | O_NOFOLLOW | O_CLOEXEC));
  if (!there || write(there.get(), text.data(), text.size()) != static_cast<ssize_t>(text.size())) return failed(path);
  return {};
}

void remove_pid_file(const char* path) {
  if (unlink(path) == 0) return;
  if (const int fd = open(path, O_WRONLY | O_TRUNC | O_NOFOLLOW | O_CLOEXEC); fd >= 0) close(fd);
}

}  // namespace flurm::daemon
