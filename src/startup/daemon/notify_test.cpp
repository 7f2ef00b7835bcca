// A socket in systemd's place reads what a daemon says.
#include "daemon/notify.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>

#include "fmt/format.h"

namespace flurm::daemon {
namespace {

class Systemd {
 public:
  /// name: as in NOTIFY_SOCKET; with @ it is not in the file system.
  explicit Systemd(const std::string& name) : fd_(socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0)), name_(name) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    name.copy(address.sun_path, sizeof address.sun_path - 1);
    if (name[0] == '@') address.sun_path[0] = '\0';
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    EXPECT_EQ(bind(fd_, reinterpret_cast<sockaddr*>(&address), size), 0);
    setenv("NOTIFY_SOCKET", name.c_str(), 1);
    take_notify_socket();
  }
  ~Systemd() {
    close(fd_);
    unlink(name_.c_str());
    take_notify_socket();
  }
  std::string heard() const {
    std::string text(4096, '\0');
    const ssize_t size = recv(fd_, text.data(), text.size(), 0);
    text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return text;
  }

 private:
  int fd_;
  std::string name_;
};

TEST(Notify, SaysHowItGoes) {
  for (const std::string& name :
       {fmt::format("/tmp/flurm-notify-{}", getpid()), fmt::format("@flurm-notify-{}", getpid())}) {
    const Systemd systemd(name);
    EXPECT_TRUE(has_notify_socket());
    EXPECT_EQ(std::getenv("NOTIFY_SOCKET"), nullptr);  // not for programs that the daemon starts
    EXPECT_EQ(notify_variable().at(0).second, name);
    notify_waiting("waits for\nmunged", 20);
    EXPECT_EQ(systemd.heard(), "EXTEND_TIMEOUT_USEC=20000000\nSTATUS=waits for munged");
    notify_ready("serves");
    EXPECT_EQ(systemd.heard(), "READY=1\nSTATUS=serves");
    notify_reloading();
    EXPECT_EQ(systemd.heard().substr(0, 27), "RELOADING=1\nMONOTONIC_USEC=");
    notify_stopping();
    EXPECT_EQ(systemd.heard(), "STOPPING=1");
    EXPECT_EQ(systemd.heard(), "");
  }
}

TEST(Notify, NobodyAsks) {
  unsetenv("NOTIFY_SOCKET");
  take_notify_socket();
  EXPECT_FALSE(has_notify_socket());
  EXPECT_TRUE(notify_variable().empty());
  notify_ready("serves");  // and nothing happens
}

}  // namespace
}  // namespace flurm::daemon
