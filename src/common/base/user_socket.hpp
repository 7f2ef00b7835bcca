// base/user_socket.hpp — sockets for connections to an address that a user has chosen.
#pragma once
#include <cstdint>

namespace flurm {

struct SocketOwner {
  std::uint32_t uid = 0, gid = 0;
};

/// A nonblocking TCP socket that belongs to `owner` for ident and for firewall rules, which look at the file system IDs
/// of its creator. If we are not root, it is ours. Any thread. -1 and errno if it fails.
int user_socket(int family, SocketOwner owner);

}  // namespace flurm
