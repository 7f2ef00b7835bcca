// wal/posix_files.cpp — files by POSIX calls.
//
// Measured with batches of 512 bytes on ext4: a direct write (O_DIRECT, O_DSYNC) to blocks that are there costs 14 us
// beside the disk's own time, a write through the page cache with fdatasync() or RWF_DSYNC 70 to 90.
#include "wal/posix_files.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <thread>
#include <utility>

namespace flurm::wal {
namespace {

constexpr std::size_t kAligned = 512;

std::unexpected<Error> failed(const std::string& path, const char* what) {
  return fail(Errc::io, "{}: cannot {}: {}", path, what, std::strerror(errno));
}

/// A file descriptor.
class Descriptor {
 public:
  explicit Descriptor(int fd = -1) : fd_(fd) {}
  ~Descriptor() { reset(); }
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    reset();
    fd_ = std::exchange(other.fd_, -1);
    return *this;
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int get() const { return fd_; }
  explicit operator bool() const { return fd_ >= 0; }
  void reset() {
    if (fd_ >= 0) close(fd_);
    fd_ = -1;
  }

 private:
  int fd_;
};

class PosixFile final : public File {
 public:
  /// direct: opened past the page cache, or nothing where that cannot be.
  PosixFile(std::string path, Descriptor fd, Descriptor direct)
      : path_(std::move(path)), fd_(std::move(fd)), direct_(std::move(direct)) {}

  Result<std::size_t> read(std::uint64_t offset, char* to, std::size_t size) override {
    std::size_t have = 0;
    while (have < size) {
      const ssize_t now = pread(fd_.get(), to + have, size - have, static_cast<off_t>(offset + have));
      if (now < 0 && errno == EINTR) continue;
      if (now < 0) return failed(path_, "read");
      if (now == 0) break;
      have += static_cast<std::size_t>(now);
    }
    return have;
  }

  Result<void> write(std::uint64_t offset, std::string_view bytes) override {
    while (!bytes.empty()) {
      const ssize_t now = pwrite(fd_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (now < 0 && errno == EINTR) continue;
      if (now < 0) return failed(path_, "write");
      offset += static_cast<std::uint64_t>(now);
      bytes.remove_prefix(static_cast<std::size_t>(now));
    }
    return {};
  }

  Result<void> write_synced(std::uint64_t offset, std::string_view bytes) override {
    const bool aligned = (offset | bytes.size() | reinterpret_cast<std::uintptr_t>(bytes.data())) % kAligned == 0;
    if (direct_ && aligned) {
      const ssize_t now = pwrite(direct_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (now == static_cast<ssize_t>(bytes.size())) return {};
      if (now < 0 && errno != EINVAL && errno != EINTR) return failed(path_, "write");
      // Disks whose sectors are larger refuse it, and get everything through the page cache.
      if (now < 0 && errno == EINVAL) direct_.reset();
    }
    FLURM_TRY_VOID(write(offset, bytes));
    return sync();
  }

  Result<void> sync() override {
    if (fdatasync(fd_.get()) != 0) return failed(path_, "sync");
    return {};
  }

  Result<std::uint64_t> size() override {
    struct stat about{};
    if (fstat(fd_.get(), &about) != 0) return failed(path_, "read the size");
    return static_cast<std::uint64_t>(about.st_size);
  }

 private:
  const std::string path_;
  Descriptor fd_, direct_;
};

class PosixFolder final : public Folder {
 public:
  PosixFolder(std::string path, Descriptor fd) : path_(std::move(path)), fd_(std::move(fd)) {}

  const std::string& path() const override { return path_; }

  Result<std::vector<std::string>> list() override {
    const std::unique_ptr<DIR, int (*)(DIR*)> folder(opendir(path_.c_str()), closedir);
    if (!folder) return failed(path_, "list");
    std::vector<std::string> names;
    errno = 0;
    while (const dirent* entry = readdir(folder.get())) {
      if (std::strcmp(entry->d_name, ".") != 0 && std::strcmp(entry->d_name, "..") != 0)
        names.emplace_back(entry->d_name);
      errno = 0;
    }
    if (errno != 0) return failed(path_, "list");
    return names;
  }

  Result<std::unique_ptr<File>> open(const std::string& name, Access access) override {
    const std::string path = path_ + "/" + name;
    int flags = O_NOCTTY | O_CLOEXEC;
    switch (access) {
      case Access::read:
        flags |= O_RDONLY;
        break;
      case Access::change:
        flags |= O_RDWR;
        break;
      case Access::create:
        flags |= O_RDWR | O_CREAT | O_TRUNC;
        break;
    }
    Descriptor fd(openat(fd_.get(), name.c_str(), flags, 0600));
    if (!fd) return failed(path, "open");
    Descriptor direct(
        access == Access::change ? openat(fd_.get(), name.c_str(), O_WRONLY | O_DIRECT | O_DSYNC | O_CLOEXEC) : -1);
    return std::make_unique<PosixFile>(path, std::move(fd), std::move(direct));
  }

  Result<void> rename(const std::string& from, const std::string& to) override {
    if (renameat(fd_.get(), from.c_str(), fd_.get(), to.c_str()) != 0) return failed(path_ + "/" + from, "rename");
    return {};
  }

  Result<void> remove(const std::string& name) override {
    if (unlinkat(fd_.get(), name.c_str(), 0) != 0 && errno != ENOENT) return failed(path_ + "/" + name, "remove");
    return {};
  }

  Result<void> sync() override {
    if (fsync(fd_.get()) != 0) return failed(path_, "sync");
    return {};
  }

  Result<std::shared_ptr<void>> lock() override {
    const std::string path = path_ + "/lock";
    auto fd = std::make_shared<Descriptor>(openat(fd_.get(), "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!*fd) return failed(path, "open");
    // A holder that was killed a moment ago keeps the lock until the last of its threads is gone.
    constexpr auto kPause = std::chrono::milliseconds(50);
    for (int tries = 1; flock(fd->get(), LOCK_EX | LOCK_NB) != 0; ++tries) {
      if (errno != EWOULDBLOCK && errno != EINTR) return failed(path, "lock");
      if (tries < 40) {
        std::this_thread::sleep_for(kPause);
        continue;
      }
      char holder[32] = "";
      if (pread(fd->get(), holder, sizeof holder - 1, 0) < 0) holder[0] = '\0';
      return fail(Errc::einval, "{} is in use by process {}", path_, holder);
    }
    // For the message above; a full disk is no reason not to start.
    const std::string self = std::to_string(getpid());
    if (ftruncate(fd->get(), 0) == 0 && pwrite(fd->get(), self.data(), self.size(), 0) < 0) return fd;
    return fd;
  }

 private:
  const std::string path_;
  const Descriptor fd_;
};

Result<void> make_folder(const std::string& path) {
  const bool made = mkdir(path.c_str(), 0700) == 0;
  if (!made && errno != EEXIST) return failed(path, "create the directory");
  // Everything in it is lost if a power cut loses the folder. One that was there may be from a moment ago.
  const Descriptor parent(::open((path + "/..").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if ((!parent || fsync(parent.get()) != 0) && made) return failed(path, "sync the parent directory");
  return {};
}

}  // namespace

Result<std::unique_ptr<Folder>> open_posix_folder(const std::string& path, Access access) {
  if (access == Access::create) FLURM_TRY_VOID(make_folder(path));
  Descriptor fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd) return failed(path, "open");
  return std::make_unique<PosixFolder>(path, std::move(fd));
}

}  // namespace flurm::wal
