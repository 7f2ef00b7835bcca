// http_client/client.cpp — see client.hpp.
#include "http_client/client.hpp"

#include <fcntl.h>
#include <httplib.h>
#include <netdb.h>
#include <sys/socket.h>

#include <csignal>

namespace flurm::http_client {
namespace {

/// cpp-httplib writes without MSG_NOSIGNAL.
class SigpipeGuard {
 public:
  SigpipeGuard() {
    sigemptyset(&sigpipe_);
    sigaddset(&sigpipe_, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &sigpipe_, &previous_);
  }
  ~SigpipeGuard() {
    const timespec no_wait{};
    sigtimedwait(&sigpipe_, nullptr, &no_wait);
    pthread_sigmask(SIG_SETMASK, &previous_, nullptr);
  }

 private:
  sigset_t sigpipe_{}, previous_{};
};

Result<Response> failure(httplib::Error error, const Options& options) {
  switch (error) {
    case httplib::Error::Connection:
      return fail(Errc::communications_connection, "cannot connect to {}", options.origin);
    case httplib::Error::ConnectionTimeout:
      return fail(Errc::communications_connection, "timed out connecting to {}", options.origin);
    case httplib::Error::SSLServerVerification:
      return fail(Errc::communications_connection, "cannot verify the certificate of {}", options.origin);
    case httplib::Error::SSLConnection:
      return fail(Errc::communications_connection, "the TLS handshake with {} failed", options.origin);
    case httplib::Error::SSLLoadingCerts:
      return fail(Errc::communications_connection, "cannot load the certificate authorities in {}", options.ca_file);
    case httplib::Error::Canceled:
      return fail(Errc::io, "the response of {} exceeds {} bytes", options.origin, options.response_bytes_max);
    case httplib::Error::Read:
      return fail(Errc::io, "{} closed the connection or sent no HTTP response for {} s", options.origin,
                  options.io_timeout.count());
    default:
      return fail(Errc::io, "request to {} failed: {}", options.origin, httplib::to_string(error));
  }
}

/// IPv4 if the host has both. An unknown host is returned as it is, and connecting to it fails.
std::string numeric_address(const std::string& host) {
  for (const int family : {AF_INET, AF_INET6}) {
    const addrinfo hints{.ai_family = family};
    addrinfo* found = nullptr;
    if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) continue;
    std::array<char, NI_MAXHOST> text{};
    getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
    freeaddrinfo(found);
    return text.data();
  }
  return host;
}

}  // namespace

void Interruption::raise() {
  const std::lock_guard lock(mutex_);
  raised_ = true;
  if (socket_) shutdown(socket_.get(), SHUT_RDWR);
}

void Interruption::watch(int socket) {
  const std::lock_guard lock(mutex_);
  socket_ = exec::Fd(fcntl(socket, F_DUPFD_CLOEXEC, 0));
  if (raised_) shutdown(socket, SHUT_RDWR);
}

std::string origin_of(const std::string& host, std::uint16_t port, bool tls) {
  return fmt::format("{}://{}:{}", tls ? "https" : "http", host.contains(':') ? "[" + host + "]" : host, port);
}

Client::Client(Options options) : options_(std::move(options)) {}
Client::~Client() = default;

void Client::configure() {
  // cpp-httplib 0.11 parses no hexadecimal letters in a URL's IPv6 address, but accepts them in a host name.
  if (const std::string& origin = options_.origin; origin.starts_with("http://[") && origin.contains("]:")) {
    const std::size_t begin = origin.find('[') + 1, end = origin.find("]:");
    client_ = std::make_unique<httplib::Client>(origin.substr(begin, end - begin), std::stoi(origin.substr(end + 2)));
  } else {
    client_ = std::make_unique<httplib::Client>(origin);
  }
  if (!options_.ca_file.empty()) client_->set_ca_cert_path(options_.ca_file);
  if (!options_.server_name.empty())
    client_->set_hostname_addr_map({{options_.server_name, numeric_address(options_.server_address)}});
  client_->set_keep_alive(options_.keep_alive);
  client_->set_tcp_nodelay(true);
  client_->set_url_encode(false);
  client_->set_connection_timeout(options_.connect_timeout);
  client_->set_read_timeout(options_.io_timeout);
  client_->set_write_timeout(options_.io_timeout);
  if (options_.interruption) client_->set_socket_options([this](int socket) { options_.interruption->watch(socket); });
  if (!options_.user.empty()) client_->set_basic_auth(options_.user, options_.password);
}

Result<Response> Client::send(Request request) try {
  if (!client_) configure();
  std::string body;
  httplib::Request message;
  message.method = std::move(request.method);
  message.path = std::move(request.target);
  message.body = std::move(request.body);
  if (!request.authorization.empty()) message.set_header("Authorization", request.authorization);
  if (!request.content_type.empty()) message.set_header("Content-Type", request.content_type);
  message.content_receiver = [&](const char* data, std::size_t size, std::uint64_t, std::uint64_t) {
    return body.append(data, size).size() <= options_.response_bytes_max;
  };
  const SigpipeGuard guard;
  const httplib::Result result = client_->send(message);
  if (!result) return failure(result.error(), options_);
  return Response{result->status, std::move(body)};
} catch (const std::exception& error) {
  return fail(Errc::io, "request to {} failed: {}", options_.origin, error.what());
}

}  // namespace flurm::http_client
