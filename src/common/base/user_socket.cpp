// base/user_socket.cpp — see user_socket.hpp.
#include "base/user_socket.hpp"

#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace flurm {

int user_socket(int family, SocketOwner owner) {
  constexpr int kType = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
  if (geteuid() != 0 || owner.uid == 0) return socket(family, kType, 0);
  const int dumpable = prctl(PR_GET_DUMPABLE);  // a change of IDs resets it
  const auto gid = static_cast<gid_t>(setfsgid(owner.gid));
  const auto uid = static_cast<uid_t>(setfsuid(owner.uid));
  const int fd = socket(family, kType, 0);
  const int error = errno;
  // These calls report only the previous value.
  const bool had_uid = static_cast<uid_t>(setfsuid(uid)) == owner.uid;
  const bool had_gid = static_cast<gid_t>(setfsgid(gid)) == owner.gid;
  if (dumpable == 1) prctl(PR_SET_DUMPABLE, 1);
  const bool is_owned = had_uid && had_gid;
  if (fd >= 0 && !is_owned) close(fd);
  errno = is_owned ? error : EPERM;
  return is_owned ? fd : -1;
}

}  // namespace flurm
