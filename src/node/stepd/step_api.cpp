// stepd/step_api.cpp — see step_api.hpp.
#include "stepd/step_api.hpp"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "exec/pass_fd.hpp"

namespace flurm::stepd {
namespace {

constexpr std::size_t kCallersMax = 64;

/// As much as it takes now. False: it is gone.
bool send_unsent(StepApi::Caller& caller) {
  while (!caller.unsent.empty()) {
    // A descriptor is lost if the peer takes any byte of its message with a plain read.
    const auto next = caller.passed_fds.rbegin();
    const std::size_t plain = caller.unsent.size() - (caller.passed_fds.empty() ? 0 : next->first + 1);
    const std::string_view bytes(caller.unsent.data(), std::max<std::size_t>(plain, 1));
    const ssize_t sent = exec::send_with_fd(caller.fd.get(), bytes, plain > 0 ? -1 : next->second);
    if (sent < 0) return errno == EAGAIN || errno == EINTR;
    caller.unsent.erase(0, static_cast<std::size_t>(sent));
    caller.passed_fds.erase(caller.unsent.size());
  }
  return true;
}

}  // namespace

Result<StepApi> StepApi::listen(std::string path, std::size_t request_max, Serve serve, SpareFiles* spare) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  // Whoever connects has to use this very path.
  if (path.size() >= sizeof address.sun_path) return fail(Errc::einval, "{}: socket path too long", path);
  if (exec::Fd kept = spare ? spare->take(SpareFiles::Kind::slurm_socket, path) : exec::Fd())
    return StepApi(std::move(path), std::move(kept), request_max, std::move(serve));
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  unlink(path.c_str());
  exec::Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket || bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      chmod(path.c_str(), 0777) != 0 || ::listen(socket.get(), 32) != 0)
    return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  return StepApi(std::move(path), std::move(socket), request_max, std::move(serve));
}

StepApi::~StepApi() {
  if (listener_) unlink(path_.c_str());
}

void StepApi::add_waits(std::vector<pollfd>& waits) {
  std::erase_if(callers_, [](const Caller& caller) { return !caller.fd; });
  first_wait_ = waits.size();
  const bool room = callers_.size() < kCallersMax || !std::ranges::all_of(callers_, &Caller::may_command);
  waits.push_back({room ? listener_.get() : -1, POLLIN, 0});
  for (const Caller& caller : callers_)
    waits.push_back({caller.fd.get(), static_cast<short>(caller.unsent.empty() ? POLLIN : POLLOUT), 0});
}

void StepApi::handle(const std::vector<pollfd>& waits) {
  std::size_t at = first_wait_ + 1;
  for (Caller& caller : callers_)
    if (waits[at++].revents != 0 && !(receive(caller) && go_on(caller))) caller.fd.reset();
  if (waits[first_wait_].revents != 0) accept();
}

void StepApi::accept() {
  exec::Fd fd(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  ucred peer{};
  socklen_t length = sizeof peer;
  if (!fd || getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &length) != 0) return;
  // Users' connections must not keep the node's daemon out.
  const auto oldest = std::ranges::find(callers_, false, &Caller::may_command);
  if (callers_.size() >= kCallersMax && oldest != callers_.end()) callers_.erase(oldest);
  callers_.push_back({.fd = std::move(fd),
                      .number = ++accepted_,
                      .uid = peer.uid,
                      .pid = peer.pid,
                      .may_command = peer.uid == 0 || peer.uid == geteuid()});
}

/// False when the conversation is over.
bool StepApi::receive(Caller& caller) const {
  if (!caller.unsent.empty()) return true;
  std::array<char, 16384> buffer;
  // Few requests in one turn, for the step has other work; a long one comes in growing pieces.
  const std::size_t wanted = std::clamp<std::size_t>(caller.received.size(), 256, buffer.size());
  const ssize_t n = read(caller.fd.get(), buffer.data(), wanted);
  if (n < 0) return errno == EAGAIN || errno == EINTR;
  if (n == 0) return false;
  caller.received.append(buffer.data(), static_cast<std::size_t>(n));
  std::size_t held = 0;  // a user's callers share the bound: our memory counts for no job
  for (const Caller& each : callers_)
    if (each.fd && (&each == &caller || (each.uid == caller.uid && !each.may_command))) held += each.received.size();
  return held <= request_max_;
}

/// The same. Who does not take its answers gets no more of them.
bool StepApi::go_on(Caller& caller) {
  if (!send_unsent(caller)) return false;
  while (!caller.received.empty() && caller.unsent.empty() && !caller.put_off) {
    const std::size_t before = caller.received.size();
    const bool goes_on = serve_(caller);
    if (!send_unsent(caller) || !goes_on) return false;
    if (caller.received.size() == before) break;
  }
  return true;
}

void StepApi::answer(std::uint64_t number, const std::string& bytes) {
  const auto caller = std::ranges::find(callers_, number, &Caller::number);
  if (caller == callers_.end()) return;
  caller->put_off = false;
  caller->unsent += bytes;
  if (!send_unsent(*caller)) caller->fd.reset();
}

void StepApi::hang_up_on_waiting() {
  for (Caller& caller : callers_)
    if (caller.put_off) caller.fd.reset();
}

}  // namespace flurm::stepd
