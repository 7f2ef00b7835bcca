// daemon/notify.cpp — see notify.hpp.
#include "daemon/notify.hpp"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "base/log.hpp"
#include "fmt/format.h"

namespace flurm::daemon {
namespace {

constexpr const char* kVariable = "NOTIFY_SOCKET";
constexpr time_t kSendMaxS = 5;  // with a systemd that does not read

std::string& socket_name() {
  static std::string name;
  return name;
}

/// A status is one line.
std::string one_line(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    if (c == '\n') c = ' ';
  return out;
}

}  // namespace

void take_notify_socket() {
  const char* value = std::getenv(kVariable);
  socket_name() = value ? value : "";
  unsetenv(kVariable);
}

bool has_notify_socket() { return !socket_name().empty(); }

std::vector<std::pair<std::string, std::string>> notify_variable() {
  if (!has_notify_socket()) return {};
  return {{kVariable, socket_name()}};
}

void notify(std::string_view lines) {
  const std::string& name = socket_name();
  if (name.empty()) return;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (name.size() >= sizeof address.sun_path) return;
  std::memcpy(address.sun_path, name.data(), name.size());
  if (name[0] == '@') address.sun_path[0] = '\0';  // not in the file system; its length ends the name
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  const timeval patience{.tv_sec = kSendMaxS, .tv_usec = 0};
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  if (sendto(fd, lines.data(), lines.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address), size) < 0)
    log(Level::warn, "daemon.notify", {{"socket", name}, {"error", std::strerror(errno)}});
  close(fd);
}

void notify_ready(std::string_view status) { notify("READY=1\nSTATUS=" + one_line(status)); }

void notify_waiting(std::string_view status, unsigned seconds) {
  notify(fmt::format("EXTEND_TIMEOUT_USEC={}\nSTATUS={}", seconds * 1'000'000ULL, one_line(status)));
}

void notify_reloading() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  notify(fmt::format("RELOADING=1\nMONOTONIC_USEC={}", now.tv_sec * 1'000'000LL + now.tv_nsec / 1000));
}

void notify_stopping() { notify("STOPPING=1"); }

}  // namespace flurm::daemon
