// io/listener.cpp — accepting and making connections.
#include <arpa/inet.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <optional>

#include "base/log.hpp"
#include "io/await.hpp"
#include "io/clock.hpp"
#include "io/event.hpp"
#include "io/host_address.hpp"
#include "io/network_options.hpp"
#include "io/stream_impl.hpp"
#include "io/successor.hpp"
#include "io/timer.hpp"

namespace flurm::io {
namespace {

constexpr int kBacklog = 4096;
constexpr std::uint64_t kRestMs = 100, kLogEveryMs = 60'000;  // while connections cannot be taken

/// A numeric address; false when `host` is a name.
bool parse_address(const std::string& host, std::uint16_t port, sockaddr_storage& out) {
  out = {};
  return uv_ip4_addr(host.c_str(), port, reinterpret_cast<sockaddr_in*>(&out)) == 0 ||
         uv_ip6_addr(host.c_str(), port, reinterpret_cast<sockaddr_in6*>(&out)) == 0;
}

}  // namespace

struct Listener::Impl {
  Loop& loop;
  bool is_unix;
  OnConnection on_connection;
  union {
    uv_handle_t any;
    uv_stream_t stream;
    uv_tcp_t tcp;
    uv_pipe_t pipe;
  } handle;
  // Libuv only binds the socket. Its own accepting, up to release 1.44, tries again for ever while no descriptor is
  // free, and so never comes to close one.
  int fd = -1;
  uv_poll_t* watch = nullptr;  // freed by the loop once libuv has let go of it
  std::optional<Timer> again;  // runs after a failure
  std::uint64_t silent_until_ms = 0;
  bool paused = false;
  bool closed = false;
  int noted = -1;  // the socket, as io/successor.hpp knows it

  Impl(Loop& the_loop, bool unix_socket, OnConnection fn)
      : loop(the_loop), is_unix(unix_socket), on_connection(std::move(fn)) {
    if (is_unix) {
      check_uv(uv_pipe_init(loop.raw(), &handle.pipe, 0), "uv_pipe_init");
    } else {
      check_uv(uv_tcp_init(loop.raw(), &handle.tcp), "uv_tcp_init");
    }
    handle.any.data = this;
  }

  int listen() {
    if (!is_unix) {  // libuv keeps it for later that the port is taken
      sockaddr_storage address{};
      int size = sizeof address;
      if (const int status = uv_tcp_getsockname(&handle.tcp, reinterpret_cast<sockaddr*>(&address), &size)) return status;
    }
    check_uv(uv_fileno(&handle.any, &fd), "uv_fileno");
    if (::listen(fd, kBacklog) != 0) return -errno;
    watch = new uv_poll_t;
    check_uv(uv_poll_init(loop.raw(), watch, fd), "uv_poll_init");
    watch->data = this;
    start_watching();
    return 0;
  }

  void start_watching() {
    if (paused || uv_is_active(reinterpret_cast<uv_handle_t*>(watch)) != 0) return;
    const auto take_all = [](uv_poll_t* poll, int, int) {
      auto* self = static_cast<Impl*>(poll->data);
      int error = 0;
      while (error == 0 && !self->paused && !self->closed) error = self->take();
      if (error != 0 && error != EAGAIN) self->rest(error);
    };
    check_uv(uv_poll_start(watch, UV_READABLE, take_all), "uv_poll_start");
  }

  /// 0, or the errno that says why there is none to take.
  int take() {
    const int one = accept4(fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (one < 0) return errno == ECONNABORTED || errno == EINTR ? 0 : errno;
    if (auto stream = Stream::Impl::of_socket(loop, one, is_unix))
      on_connection(Stream(*stream));
    else
      ::close(one);
    return 0;
  }

  /// Connections wait in the kernel's backlog meanwhile.
  void rest(int error) {
    if (const std::uint64_t now_ms = monotonic_ms(); now_ms >= silent_until_ms && error != EINVAL) {  // shut down
      log(Level::error, "io.accept", {{"error", std::strerror(error)}});
      silent_until_ms = now_ms + kLogEveryMs;
    }
    uv_poll_stop(watch);
    if (!again) again.emplace(loop, [this] { start_watching(); });
    again->start(kRestMs);
  }

  void close() {
    // The kernel has accepted these and would reset them when the socket closes.
    if (watch != nullptr && !is_unix && !keeps_listening())
      for (int error = 0; error == 0;) error = take();
    closed = true;
    again.reset();
    if (noted >= 0) forget_listening(noted);
    if (watch != nullptr)
      uv_close(reinterpret_cast<uv_handle_t*>(watch), [](uv_handle_t* h) { delete reinterpret_cast<uv_poll_t*>(h); });
    uv_close(&handle.any, [](uv_handle_t* h) { delete static_cast<Impl*>(h->data); });
  }
};

Listener::~Listener() { impl_->close(); }

void Listener::pause() {
  impl_->paused = true;
  uv_poll_stop(impl_->watch);
}

void Listener::resume() {
  impl_->paused = false;
  impl_->start_watching();
}

std::uint16_t Listener::port() const {
  sockaddr_storage address{};
  int size = sizeof address;
  if (impl_->is_unix || uv_tcp_getsockname(&impl_->handle.tcp, reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    return 0;
  }
  return ntohs(address.ss_family == AF_INET6 ? reinterpret_cast<sockaddr_in6&>(address).sin6_port
                                             : reinterpret_cast<sockaddr_in&>(address).sin_port);
}

Result<std::unique_ptr<Listener>> Listener::tcp(Loop& loop, const std::string& host, std::uint16_t port,
                                                OnConnection on_connection) {
  sockaddr_storage address{};
  if (!parse_address(host.empty() ? "::" : host, port, address)) {
    return fail(Errc::einval, "listen address {}: not a numeric address", host);
  }
  auto listener = std::make_unique<Listener>(new Impl(loop, false, std::move(on_connection)));
  uv_tcp_t* tcp = &listener->impl_->handle.tcp;
  const auto bind_or_take_over = [&] {
    if (const int fd = inherited_listener(address); fd >= 0) return uv_tcp_open(tcp, fd);
    return uv_tcp_bind(tcp, reinterpret_cast<sockaddr*>(&address), 0);
  };
  int status = bind_or_take_over();
  if (status != 0 && host.empty()) {  // a kernel without IPv6
    parse_address("0.0.0.0", port, address);
    status = bind_or_take_over();
  }
  if (status == 0) status = listener->impl_->listen();
  if (status != 0)
    return fail(Errc::io, "cannot listen on {}:{}: {}", host.empty() ? "*" : host, port, uv_strerror(status));
  note_listening(listener->impl_->noted = listener->impl_->fd);
  return listener;
}

Result<std::unique_ptr<Listener>> Listener::unix_path(Loop& loop, const std::string& path, mode_t mode,
                                                      OnConnection on_connection) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return fail(Errc::einval, "socket path too long: {}", path);
  std::memcpy(address.sun_path, path.data(), path.size());

  // A socket file that nobody listens on is left over; connecting tells.
  int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (probe < 0) return fail(Errc::io, "socket: {}", std::strerror(errno));
  bool refused = connect(probe, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 && errno == ECONNREFUSED;
  ::close(probe);
  if (refused) unlink(path.c_str());

  auto listener = std::make_unique<Listener>(new Impl(loop, true, std::move(on_connection)));
  int status = uv_pipe_bind(&listener->impl_->handle.pipe, path.c_str());
  // Nobody can connect before listen(), so the mode holds from the first moment.
  if (status == 0 && chmod(path.c_str(), mode) != 0) status = -errno;
  if (status == 0) status = listener->impl_->listen();
  if (status != 0) return fail(Errc::io, "cannot listen on {}: {}", path, uv_strerror(status));
  return listener;
}

namespace {

/// libuv keeps the request until its callback; the waiter may be gone by then.
struct ConnectRequest {
  uv_connect_t request;
  OneShot<int> done;
  std::shared_ptr<Stream::Impl> stream;

  static void finished(uv_connect_t* request, int status) {
    std::unique_ptr<ConnectRequest> self(static_cast<ConnectRequest*>(request->data));
    self->done.set(status);
  }
};

/// A loop that was held up runs its timers before it polls, so a deadline can pass for a connection that is complete.
bool has_connected(const Stream::Impl& impl) {
  uv_os_fd_t fd = -1;
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  return uv_fileno(&impl.handle.any, &fd) == 0 && getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) == 0;
}

/// Waits for a connection begun by `start(request)`; the stream is closed on every failure.
template <class Start>
Task<Result<Stream>> finish_connect(Loop& loop, std::shared_ptr<Stream::Impl> impl, std::string where,
                                    Deadline deadline, Start start) {
  Stream stream(impl);
  OneShot<int> done(loop);
  auto* connect = new ConnectRequest{{}, done, impl};
  connect->request.data = connect;
  if (int status = start(&connect->request); status != 0) {
    delete connect;
    co_return fail(Errc::communications_connection, "{}: {}", where, uv_strerror(status));
  }
  const Result<int> status = co_await done.wait(deadline);
  if (!status && !has_connected(*impl)) co_return fail(Errc::timed_out, "timed out connecting to {}", where);
  if (status && *status != 0) co_return fail(Errc::communications_connection, "{}: {}", where, uv_strerror(*status));
  impl->connected();
  co_return std::move(stream);
}

}  // namespace

Task<Result<Stream>> connect_tcp(Loop& loop, std::string host, std::uint16_t port, Deadline deadline, SocketOwner owner) {
  constexpr std::uint64_t kRetryMs = 500;
  FLURM_AWAIT(const std::string numeric, resolve_host(loop, host, deadline));
  sockaddr_storage address{};
  if (!parse_address(numeric, port, address))
    co_return fail(Errc::communications_connection, "{}: invalid address {}", host, numeric);
  for (std::uint32_t retries = 0;; ++retries) {
    auto impl = Stream::Impl::make(loop, false);
    auto start = [tcp = &impl->handle.tcp, address, owner](uv_connect_t* request) {
      if (owner.uid != 0) {
        const int fd = user_socket(address.ss_family, owner);
        if (fd < 0) return -errno;
        if (const int status = uv_tcp_open(tcp, fd); status != 0) {
          ::close(fd);
          return status;
        }
      }
      return uv_tcp_connect(request, tcp, reinterpret_cast<const sockaddr*>(&address), &ConnectRequest::finished);
    };
    auto connecting = finish_connect(loop, std::move(impl), fmt::format("{}:{}", host, port), deadline, start);
    Result<Stream> stream = co_await connecting;
    if (stream || !stream.error().text.ends_with(uv_strerror(UV_EHOSTUNREACH)) ||
        retries >= network_options().host_unreachable_retries || deadline.left_ms() <= kRetryMs)
      co_return stream;
    log(Level::verbose, "io.connect_retry", {{"error", stream.error().text}});
    co_await sleep(loop, kRetryMs);
  }
}

Task<Result<Stream>> connect_unix(Loop& loop, std::string path, Deadline deadline) {
  auto impl = Stream::Impl::make(loop, true);
  uv_pipe_t* pipe = &impl->handle.pipe;
  auto start = [pipe, path](uv_connect_t* request) {
    uv_pipe_connect(request, pipe, path.c_str(), &ConnectRequest::finished);
    return 0;
  };
  co_return co_await finish_connect(loop, std::move(impl), path, deadline, start);
}

}  // namespace flurm::io
