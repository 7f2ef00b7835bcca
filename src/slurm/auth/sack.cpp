// auth/sack.cpp — see sack.hpp.
#include "auth/sack.hpp"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <span>
#include <utility>

#include "auth/tokens.hpp"
#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"

namespace flurm::auth {
namespace {

constexpr std::uint32_t kCreate = 64001, kVerify = 64002;
constexpr int kPatienceS = 10;

std::uint32_t big_endian(std::string_view bytes, std::size_t at) {
  std::uint32_t value = 0;
  for (std::size_t i = at; i < at + 4; ++i) value = value << 8 | static_cast<unsigned char>(bytes[i]);
  return value;
}

class Socket {
 public:
  explicit Socket(int fd) : fd_(fd) {}
  Socket(Socket&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Socket& operator=(Socket&&) = delete;
  ~Socket() {
    if (fd_ >= 0) close(fd_);
  }
  int fd() const { return fd_; }

  Result<void> send(std::string_view bytes) const {
    while (!bytes.empty()) {
      const ssize_t n = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (n < 0 && errno == EINTR) continue;
      if (n < 0) return fail(Errc::auth_cred_invalid, "auth/slurm: {}", std::strerror(errno));
      bytes.remove_prefix(static_cast<std::size_t>(n));
    }
    return {};
  }
  /// False when the other side ended before.
  bool receive(std::span<char> bytes) const {
    while (!bytes.empty()) {
      const ssize_t n = ::recv(fd_, bytes.data(), bytes.size(), 0);
      if (n < 0 && errno == EINTR) continue;
      if (n <= 0) return false;
      bytes = bytes.subspan(static_cast<std::size_t>(n));
    }
    return true;
  }

 private:
  int fd_;
};

Result<Socket> connect_to(const std::vector<std::string>& paths) {
  std::string problems;
  for (const std::string& path : paths) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.size() >= sizeof address.sun_path) {
      problems += (problems.empty() ? "" : "; ") + path + ": socket path too long";
      continue;
    }
    path.copy(address.sun_path, path.size());
    Socket socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const timeval patience{.tv_sec = kPatienceS, .tv_usec = 0};
    if (socket.fd() >= 0) {
      setsockopt(socket.fd(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
      setsockopt(socket.fd(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
      if (connect(socket.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return socket;
    }
    problems += fmt::format("{}{}: {}", problems.empty() ? "" : "; ", path, std::strerror(errno));
  }
  return fail(Errc::auth_cred_invalid,
              "auth/slurm: cannot connect to a local SACK service (sackd, or a Slurm or FLURM daemon): {}", problems);
}

template <class Write>
std::string packed(Write write) {
  std::string out;
  {
    codec::Packer packer(out, wire::kNewestVersion);
    write(packer);
  }
  return out;
}

std::unexpected<Error> not_ours() {
  return fail(Errc::not_supported, "only daemons can sign or verify job credentials");
}

}  // namespace

std::string pack_sack_request(const SackRequest& request) {
  const std::string body = packed([&](codec::Packer& packer) {
    std::uint32_t number = std::holds_alternative<SackCreate>(request) ? kCreate : kVerify;
    packer.u32(number);
    if (const auto* create = std::get_if<SackCreate>(&request)) {
      std::uint32_t reader = create->restrict_uid;
      std::string payload = create->payload;
      packer.u32(reader);
      packer.bytes(payload);
    } else {
      std::string token = std::get<SackVerify>(request).token;
      packer.str(token);
    }
  });
  return packed([&](codec::Packer& packer) {
           std::uint16_t version = wire::kNewestVersion;
           std::uint32_t length = static_cast<std::uint32_t>(body.size() + sizeof length);  // it counts itself
           packer.u16(version);
           packer.u32(length);
         }) +
         body;
}

Result<std::size_t> sack_request_size(std::string_view beginning) {
  const std::size_t size = std::size_t{2} + big_endian(beginning, 2);
  if (size < kSackHeader || size > kSackRequestMax)
    return fail(Errc::corrupt, "invalid SACK request size of {} bytes; allowed: {} to {}", size, kSackHeader,
                kSackRequestMax);
  return size;
}

Result<SackRequest> read_sack_request(std::string_view bytes) {
  if (bytes.size() < kSackHeader) return fail(Errc::corrupt, "SACK request is too short ({} bytes)", bytes.size());
  const std::uint32_t number = big_endian(bytes, 6);
  codec::Unpacker unpacker(bytes.substr(kSackHeader), wire::kNewestVersion);
  SackRequest request;
  if (number == kCreate) {
    SackCreate create;
    std::uint32_t reader = 0;
    unpacker.u32(reader);
    unpacker.bytes(create.payload);
    create.restrict_uid = reader;
    request = std::move(create);
  } else if (number == kVerify) {
    SackVerify verify;
    unpacker.str(verify.token);
    request = std::move(verify);
  } else {
    return fail(Errc::corrupt, "unknown SACK request type {}", number);
  }
  FLURM_TRY_VOID(unpacker.finish());
  return request;
}

std::string pack_sack_token(const std::string& token) {
  return packed([text = token](codec::Packer& packer) mutable { packer.str(text); });
}

std::vector<std::string> sack_sockets(const std::string& cluster) {
  if (const char* named = std::getenv("SLURM_SACK_SOCKET"); named && *named) return {named};
  std::vector<std::string> out;
  if (!cluster.empty()) out.push_back("/run/slurm-" + cluster + "/sack.socket");
  for (const char* daemon : {"slurm", "slurmctld", "slurmdbd"})
    out.push_back(fmt::format("/run/{}/sack.socket", daemon));
  return out;
}

Result<void> SackClient::reach() const {
  const auto made = encode("");
  return made ? Result<void>() : fail(made.error());
}

Result<std::string> SackClient::encode(std::string_view payload, std::optional<uid_t> restrict_uid) const {
  FLURM_TRY(const Socket socket, connect_to(sockets_));
  const SackCreate request{.restrict_uid = restrict_uid.value_or(wire::kAnyUser), .payload = std::string(payload)};
  FLURM_TRY_VOID(socket.send(pack_sack_request(request)));
  std::string length(4, '\0');
  if (!socket.receive(length))
    return fail(Errc::auth_cred_invalid, "auth/slurm: the local SACK service returned no credential");
  const std::uint32_t size = big_endian(length, 0);
  if (size == 0 || size > Tokens::kMessageTokenMax)
    return fail(Errc::auth_cred_invalid, "auth/slurm: invalid token size from the local SACK service ({} bytes)", size);
  std::string token(size, '\0');
  if (!socket.receive(token))
    return fail(Errc::auth_cred_invalid, "auth/slurm: truncated response from the local SACK service");
  token.resize(token.find('\0') == token.npos ? token.size() : token.find('\0'));
  return token;
}

Result<Decoded> SackClient::decode(std::string_view credential) const {
  if (credential.size() > Tokens::kMessageTokenMax)
    return fail(Errc::protocol_authentication, "auth/slurm: the token is too long ({} bytes)", credential.size());
  FLURM_TRY(const Socket socket, connect_to(sockets_));
  FLURM_TRY_VOID(socket.send(pack_sack_request(SackVerify{std::string(credential)})));
  std::string code(4, '\0');
  if (!socket.receive(code))
    return fail(Errc::protocol_authentication, "auth/slurm: no response from the local SACK service");
  if (big_endian(code, 0) != 0)
    return fail(Errc::protocol_authentication, "auth/slurm: token rejected by the local SACK service");
  return read_checked_token(credential);
}

Result<std::string> SackClient::sign(const wire::Cred&) const { return not_ours(); }
Result<std::string> SackClient::sign(const wire::SbcastCred&) const { return not_ours(); }
Result<std::string> SackClient::sign(const wire::NodeAddrs&, std::uint16_t) const { return not_ours(); }
Result<void> SackClient::verify(std::string_view, std::string_view, uid_t) const { return not_ours(); }

}  // namespace flurm::auth
