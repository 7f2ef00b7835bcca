// Who has a port.
#include "daemon/port.hpp"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace flurm::daemon {
namespace {

TEST(Port, IsSomebodysOrFree) {
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_GE(listener, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(listen(listener, 1), 0);
  socklen_t size = sizeof address;
  getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
  const std::uint16_t port = ntohs(address.sin_port);
  EXPECT_TRUE(check_port("127.0.0.2", port));  // another address
  const auto taken = check_port("", port);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().text,
            fmt::format("port {} is in use by daemon_test (process {}): stop it first", port, getpid()));
  close(listener);
  EXPECT_TRUE(check_port("", port));
  EXPECT_FALSE(check_port("no address", port));
}

}  // namespace
}  // namespace flurm::daemon
