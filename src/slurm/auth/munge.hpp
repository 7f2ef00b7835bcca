// auth/munge.hpp — credentials made and checked by the local munged (AuthType=auth/munge, CredType=cred/munge).
#pragma once
#include <utility>

#include "auth/authenticator.hpp"

namespace flurm::auth {

/// Every call asks the daemon over its socket.
class Munge final : public Authenticator {
 public:
  /// socket: munged's; empty for the system's. ttl_s: time to live of what encode() makes; 0 = munged's default.
  explicit Munge(std::string socket = "", int ttl_s = 0) : socket_(std::move(socket)), ttl_s_(ttl_s) {}

  wire::AuthSection::Plugin plugin() const override { return wire::AuthSection::munge; }

  /// munged answers. Tells at once when it does not run, where encode() tries for many seconds.
  Result<void> reach() const override;

  Result<std::string> encode(std::string_view payload, std::optional<uid_t> restrict_uid = std::nullopt) const override;
  /// munged remembers what it decoded, so decode once.
  Result<Decoded> decode(std::string_view credential) const override;

  /// The signature that cred/munge makes: a credential whose payload is the packed fields.
  Result<std::string> sign(const wire::Cred& cred) const override;
  Result<std::string> sign(const wire::SbcastCred& cred) const override;
  Result<std::string> sign(const wire::NodeAddrs& addresses, std::uint16_t version) const override;
  /// Replay is no error: several nodes may share a munged.
  Result<void> verify(std::string_view signature, std::string_view signed_bytes, uid_t signer) const override;

  const std::string& socket() const { return socket_; }

 private:
  std::string socket_;
  int ttl_s_;
};

}  // namespace flurm::auth
