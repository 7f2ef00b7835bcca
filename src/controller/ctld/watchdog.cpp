// ctld/watchdog.cpp — see watchdog.hpp.
#include "ctld/watchdog.hpp"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "codec/pack.hpp"
#include "ctld/watchdog_process.hpp"
#include "exec/program.hpp"
#include "exec/spawn.hpp"
#include "io/successor.hpp"

namespace flurm::ctld {
namespace {

constexpr std::uint64_t kRestartAfterFailureMs = 60'000;

Result<void> send_with_sockets(int channel, std::string bytes, const std::vector<int>& sockets) {
  alignas(cmsghdr) std::array<char, CMSG_SPACE(kWatchdogSocketsMax * sizeof(int))> control{};
  const std::size_t size = sockets.size() * sizeof(int);
  iovec data{bytes.data(), bytes.size()};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = CMSG_SPACE(size);
  cmsghdr* header = CMSG_FIRSTHDR(&message);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  header->cmsg_len = CMSG_LEN(size);
  std::memcpy(CMSG_DATA(header), sockets.data(), size);
  if (sendmsg(channel, &message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
    return fail(Errc::io, "cannot pass the sockets: {}", std::strerror(errno));
  return {};
}

}  // namespace

Watchdog::Watchdog(Core& core, std::vector<std::uint16_t> http_ports)
    : core_(core), http_ports_(std::move(http_ports)), timer_(core.controller().loop, [this] { beat(); }) {
  timer_.start(kWatchdogHeartbeatMs, kWatchdogHeartbeatMs);
}

void Watchdog::release_ports() {
  if (!process_) return;
  process_.signal(SIGKILL);
  while (waitpid(process_.pid(), nullptr, 0) < 0 && errno == EINTR) {
  }
  process_ = {};
  heartbeats_.reset();
  if (io::resume_listening()) log(Level::error, "ctld.was_frozen");
}

void Watchdog::beat() {
  if (process_ && io::resume_listening()) log(Level::error, "ctld.was_frozen");
  if (const std::optional<int> status = process_ ? process_.reap() : std::nullopt) {
    heartbeats_.reset();
    if (io::resume_listening()) log(Level::error, "ctld.was_frozen");
    if (WIFEXITED(*status) && WEXITSTATUS(*status) != 0) {
      log(Level::warn, "ctld.no_watchdog", {{"error", fmt::format("it exited with status {}", WEXITSTATUS(*status))}});
      start_after_ms_ = io::monotonic_ms() + kRestartAfterFailureMs;
    }
  }
  const bool has_alternative = core_.has_serving_peer();
  if (!process_ && has_alternative && !core_.open_ports().empty() && io::monotonic_ms() >= start_after_ms_) {
    if (const Result<void> started = start(); !started) {
      log(Level::warn, "ctld.no_watchdog", {{"error", started.error().text}});
      start_after_ms_ = io::monotonic_ms() + kRestartAfterFailureMs;
    }
  }
  const char heartbeat = has_alternative ? 1 : 0;
  if (heartbeats_) send(heartbeats_.get(), &heartbeat, 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

Result<void> Watchdog::start() {
  const WatchdogSetup setup{.authentication = core_.authentication_settings(),
                            .host = core_.membership().rpc_host,
                            .client_ports = core_.open_ports()};
  std::vector<int> sockets;
  for (const auto* ports : {&setup.client_ports, &http_ports_})
    for (const std::uint16_t port : *ports)
      if (const int socket = io::listening_socket(port); socket >= 0) sockets.push_back(socket);
  if (sockets.empty() || sockets.size() > kWatchdogSocketsMax)
    return fail(Errc::einval, "it needs between 1 and {} ports", kWatchdogSocketsMax);

  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(Errc::io, "socketpair: {}", std::strerror(errno));
  exec::Fd ours(ends[0]);
  const exec::Fd theirs(ends[1]);
  FLURM_TRY_VOID(send_with_sockets(ours.get(), codec::pack(setup, 1), sockets));
  // Not the program's path: an upgrade may have replaced that file.
  FLURM_TRY(const pid_t child, exec::spawn({.program = "/proc/self/exe",
                                            .argv = {kWatchdogName},
                                            .env = exec::environment_and({}),
                                            .stdin_fd = theirs.get()}));
  process_ = exec::ProcessHandle::open(child);
  if (!process_) {
    exec::signal_child(child, SIGKILL);
    waitpid(child, nullptr, 0);
    return fail(Errc::io, "cannot open a pidfd");
  }
  heartbeats_ = std::move(ours);
  return {};
}

}  // namespace flurm::ctld
