// store/tcp_sockets.cpp — see tcp_sockets.hpp.
#include "store/tcp_sockets.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace flurm::store {
namespace {

/// The kernel hands out the lowest free descriptor, and flurmdbd accepts 1024 connections.
constexpr int kDescriptorsMax = 4096;

bool is_tcp_socket(int fd) {
  int protocol = 0;
  socklen_t size = sizeof protocol;
  return getsockopt(fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &size) == 0 && protocol == IPPROTO_TCP;
}

bool is_connected_to(int fd, std::uint16_t port) {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  if (getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) != 0) return false;
  if (peer.ss_family == AF_INET) return ntohs(reinterpret_cast<sockaddr_in*>(&peer)->sin_port) == port;
  return peer.ss_family == AF_INET6 && ntohs(reinterpret_cast<sockaddr_in6*>(&peer)->sin6_port) == port;
}

template <class Visit>
void for_each_tcp_socket(const Visit& visit) {
  for (int fd = STDERR_FILENO + 1; fd < kDescriptorsMax; ++fd)
    if (is_tcp_socket(fd)) visit(fd);
}

void set_option(int fd, int level, int name, int value) { (void)setsockopt(fd, level, name, &value, sizeof value); }

}  // namespace

void detect_dead_peers(std::uint16_t peer_port) {
  constexpr int kIdleS = 10, kIntervalS = 5, kTimeoutMs = 25'000;
  for_each_tcp_socket([&](int fd) {
    if (!is_connected_to(fd, peer_port)) return;
    set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, kIdleS);
    set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, kIntervalS);
    set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, kTimeoutMs);
  });
}

void shut_down_connections(std::uint16_t peer_port) {
  for_each_tcp_socket([&](int fd) {
    if (is_connected_to(fd, peer_port)) shutdown(fd, SHUT_RDWR);
  });
}

void shut_down_all_tcp_sockets() {
  for_each_tcp_socket([](int fd) { shutdown(fd, SHUT_RDWR); });
}

}  // namespace flurm::store
