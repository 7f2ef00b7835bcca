// exec/fd.cpp — see fd.hpp.
#include "exec/fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "exec/new_file.hpp"

namespace flurm::exec {
namespace {

/// Opening a device or a FIFO has effects of its own, so the type is checked first.
Result<Fd> open_if_regular(const std::string& path) {
  constexpr int kFlags = O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
  const Fd located(open(path.c_str(), O_PATH | O_CLOEXEC));
  struct stat facts{};
  if (!located || fstat(located.get(), &facts) != 0) return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  if (!S_ISREG(facts.st_mode)) return fail(Errc::io, "{}: not a regular file", path);
  Fd file(open(fmt::format("/proc/thread-self/fd/{}", located.get()).c_str(), kFlags));
  if (!file && errno == ENOENT) file = Fd(open(path.c_str(), kFlags));  // /proc is not mounted
  if (!file || fstat(file.get(), &facts) != 0) return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  if (!S_ISREG(facts.st_mode)) return fail(Errc::io, "{}: not a regular file", path);
  return file;
}

}  // namespace

void Fd::reset() {
  if (fd_ >= 0) close(std::exchange(fd_, -1));
}

Result<std::string> read_file(const std::string& path, std::size_t size_max) {
  FLURM_TRY(const Fd file, open_if_regular(path));
  std::string bytes;
  char buffer[16 * 1024];
  while (true) {
    const ssize_t n = read(file.get(), buffer, sizeof buffer);
    if (n == 0) return bytes;
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return fail(Errc::io, "{}: {}", path, std::strerror(errno));
    if (bytes.size() + static_cast<std::size_t>(n) > size_max) {
      return fail(Errc::corrupt, "{}: larger than {} bytes", path, size_max);
    }
    bytes.append(buffer, static_cast<std::size_t>(n));
  }
}

std::string read_small_file(const std::string& path) {
  Fd file(open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  char buffer[4096];
  const ssize_t n = file ? read(file.get(), buffer, sizeof buffer) : -1;
  return n > 0 ? std::string(buffer, static_cast<std::size_t>(n)) : std::string();
}

bool write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = write(fd, bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
  return true;
}

Result<void> replace_file(const std::string& path, std::string_view bytes, unsigned mode) {
  FLURM_TRY(NewFile file, NewFile::replacing(path, mode));
  FLURM_TRY_VOID(file.write(bytes));
  return file.commit();
}

Result<void> write_kernel_file(const std::string& path, std::string_view bytes) {
  Fd file(open(path.c_str(), O_WRONLY | O_NOCTTY | O_CLOEXEC));
  if (!file || write(file.get(), bytes.data(), bytes.size()) != static_cast<ssize_t>(bytes.size())) {
    return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  }
  return {};
}

}  // namespace flurm::exec
