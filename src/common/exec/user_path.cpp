// exec/user_path.cpp — see user_path.hpp.
#include "exec/user_path.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <climits>

#include "codec/archive.hpp"

namespace flurm::exec {

int UserPath::open_output(AsUser user, bool append) const {
  const int flags = O_CREAT | O_WRONLY | O_APPEND | O_NOCTTY | O_CLOEXEC | (append ? 0 : O_TRUNC);
  if (const int fd = open(c_str(user), flags, 0666); fd >= 0 || errno != ENOENT) return fd;
  std::array<char, PATH_MAX> directory{};
  for (std::size_t slash = path_.find('/', 1); slash < directory.size(); slash = path_.find('/', slash + 1)) {
    path_.copy(directory.data(), slash);
    if (mkdir(directory.data(), 0755) != 0 && errno != EEXIST) return -1;
  }
  return open(c_str(user), flags, 0666);
}

void UserPath::field(codec::Archive& ar, const char* name) { ar(name, path_); }

}  // namespace flurm::exec
