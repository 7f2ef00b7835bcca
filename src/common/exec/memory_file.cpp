// exec/memory_file.cpp — see memory_file.hpp.
#include "exec/memory_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace flurm::exec {

Result<Fd> memory_file(const char* name) {
  Fd file(memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING));
  if (!file || fchmod(file.get(), 0600) != 0) return fail(Errc::io, "memory file {}: {}", name, std::strerror(errno));
  return file;
}

Result<Fd> sealed_file(const char* name, std::string_view bytes) {
  FLURM_TRY(Fd file, memory_file(name));
  if (!write_all(file.get(), bytes) || lseek(file.get(), 0, SEEK_SET) != 0 ||
      fcntl(file.get(), F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK | F_SEAL_SEAL) != 0)
    return fail(Errc::io, "memory file {}: {}", name, std::strerror(errno));
  return file;
}

// A lock lasts until the last copy of its descriptor is closed.
Result<void> follow_holders(Fd& file) {
  Fd again(open(fmt::format("/proc/self/fd/{}", file.get()).c_str(), O_RDONLY | O_CLOEXEC));
  if (!again || flock(file.get(), LOCK_EX | LOCK_NB) != 0)
    return fail(Errc::io, "memory file: {}", std::strerror(errno));
  file = std::move(again);
  return {};
}

bool is_still_held(const Fd& file) { return flock(file.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK; }

}  // namespace flurm::exec
