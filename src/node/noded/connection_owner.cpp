// noded/connection_owner.cpp — see connection_owner.hpp.
#include "noded/connection_owner.hpp"

#include <sys/socket.h>

#include <cstring>
#include <filesystem>
#include <sstream>
#include <string>

#include "exec/fd.hpp"
#include "fmt/format.h"

namespace flurm::noded {
namespace {

/// As /proc/net/tcp writes an end: the address as words of this machine, and the port.
std::string proc_endpoint(const std::string& address, std::uint32_t port) {
  std::string text;
  for (std::size_t at = 0; at + 4 <= address.size(); at += 4) {
    std::uint32_t word = 0;
    std::memcpy(&word, &address[at], sizeof word);
    text += fmt::format("{:08X}", word);
  }
  return fmt::format("{}:{:04X}", text, port);
}

std::optional<std::uint64_t> socket_in_table(const char* path, const std::string& ends) {
  constexpr int kColumnsBeforeInode = 9;
  constexpr std::size_t kTableMax = std::size_t{256} << 20;
  std::istringstream table(exec::read_file(path, kTableMax).value_or(""));
  for (std::string line; std::getline(table, line);) {
    if (!line.contains(ends)) continue;
    std::istringstream columns(line);
    std::string passed;
    for (int i = 0; i < kColumnsBeforeInode; ++i) columns >> passed;
    // One that is closed has none.
    if (std::uint64_t inode = 0; columns >> inode && inode != 0) return inode;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::uint64_t> source_socket(const wire::CallerIdRequest& connection) {
  const auto ends = [&](const std::string& before, std::size_t bytes) {
    return fmt::format(" {} {} ", proc_endpoint(before + connection.ip_src.substr(0, bytes), connection.port_src),
                       proc_endpoint(before + connection.ip_dst.substr(0, bytes), connection.port_dst));
  };
  if (connection.af == AF_INET6) return socket_in_table("/proc/net/tcp6", ends("", 16));
  if (connection.af != AF_INET) return std::nullopt;
  if (const auto found = socket_in_table("/proc/net/tcp", ends("", 4))) return found;
  return socket_in_table("/proc/net/tcp6", ends(std::string(10, '\0') + "\xff\xff", 4));  // a socket for both families
}

bool any_holds_socket(std::span<const std::uint32_t> pids, std::uint64_t inode) {
  namespace fs = std::filesystem;
  const fs::path wanted = fmt::format("socket:[{}]", inode);
  for (const std::uint32_t pid : pids) {
    std::error_code gone, closed;
    for (fs::directory_iterator fd(fmt::format("/proc/{}/fd", pid), gone); !gone && fd != fs::directory_iterator();
         fd.increment(gone))
      if (fs::read_symlink(fd->path(), closed) == wanted) return true;
  }
  return false;
}

}  // namespace flurm::noded
