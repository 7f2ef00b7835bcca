// cli/output_file.cpp — see output_file.hpp.
#include "cli/output_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>
#include "exec/fd.hpp"

namespace flurm::cli {

Result<void> write_output_file(const std::string& path, std::string_view text, bool appends) {
  const auto failure = [&] { return fail(Errc::io, "cannot write {}: {}", path, std::strerror(errno)); };
  struct stat named{}, opened{};
  if (lstat(path.c_str(), &named) != 0 || (named.st_uid != geteuid() && named.st_uid != 0))
    return exec::replace_file(path, text, 0666);
  const bool is_link = S_ISLNK(named.st_mode);
  const exec::Fd file(
      open(path.c_str(), O_WRONLY | O_APPEND | O_NOCTTY | O_CLOEXEC | (is_link ? O_CREAT : O_NOFOLLOW), 0666));
  if (!file || fstat(file.get(), &opened) != 0) return failure();
  if (!is_link && opened.st_ino != named.st_ino) return fail(Errc::io, "cannot write {}: it was just replaced", path);
  if (!appends && S_ISREG(opened.st_mode) && ftruncate(file.get(), 0) != 0) return failure();
  if (!exec::write_all(file.get(), text)) return failure();
  return {};
}

}  // namespace flurm::cli
