// auth/tokens.hpp — credentials signed with the site's own key (AuthType=auth/slurm, CredType=cred/slurm): JSON Web
// Tokens, HS256 and nothing else. For daemons, which may read the key; users' programs ask one of them
// (sack_client.hpp).
#pragma once
#include <functional>
#include <memory>
#include <mutex>

#include "auth/authenticator.hpp"
#include "auth/token_keys.hpp"
#include "wire/token.hpp"

namespace flurm::auth {

struct TokenOptions {
  std::string folder;               ///< of slurm.conf: the keys are there
  std::string cluster;              ///< ClusterName
  std::uint32_t ttl_s = 60;         ///< how long a token is good; AuthInfo=ttl=
  std::optional<uid_t> slurm_user;  ///< not known yet where slurm.conf has to be fetched
  uid_t node_user = 0;              ///< SlurmdUser, who alone may use a job's credential
  bool use_client_ids = false;      ///< users are who their tokens say, with names and groups
  bool serves_clients = true;       ///< not with AuthInfo=disable_sack
  /// Called with who sent a message, where use_client_ids is set. From any thread.
  std::function<void(const wire::Identity&)> on_identity;
  std::function<TimeS()> now;  ///< for tests; empty: the system's clock
};

/// Tokens are not remembered: until it expires one is good again and again, as under Slurm.
class Tokens final : public Authenticator {
 public:
  static constexpr std::size_t kMessageTokenMax = std::size_t{256} << 10;  ///< of a credential of a message
  static constexpr std::size_t kJobTokenMax = 64u << 20;                   ///< of a job's, which names all its nodes

  explicit Tokens(TokenOptions options);

  wire::AuthSection::Plugin plugin() const override { return wire::AuthSection::slurm; }
  /// Reads the keys. Where they cannot be used, earlier ones stay.
  Result<void> reach() const override;
  Result<std::string> encode(std::string_view payload, std::optional<uid_t> restrict_uid = std::nullopt) const override;
  Result<Decoded> decode(std::string_view credential) const override;
  Result<std::string> sign(const wire::Cred& cred) const override;
  Result<std::string> sign(const wire::SbcastCred& cred) const override;
  Result<std::string> sign(const wire::NodeAddrs& addresses, std::uint16_t version) const override;
  Result<void> verify(std::string_view signature, std::string_view signed_bytes, uid_t signer) const override;
  Result<wire::NodeAddrs> read_addresses(std::string_view credential, std::uint16_t version,
                                         uid_t signer) const override;

  /// For a process of this machine that is `uid`'s: what encode() gives a daemon. identity: its names and groups.
  Result<std::string> encode_for(uid_t uid, gid_t gid, std::string_view payload, uid_t restrict_uid,
                                 std::optional<wire::Identity> identity) const;
  /// For such a process: whether a message's token is good, and may be read by it.
  Result<void> check_for(uid_t uid, std::string_view token) const;
  bool uses_client_ids() const { return options_.use_client_ids; }
  bool serves_clients() const { return options_.serves_clients; }

 private:
  std::shared_ptr<const TokenKeys> keys() const;
  TimeS now() const;
  Result<std::string> make(wire::Claims claims) const;
  Result<wire::Claims> open(std::string_view token, uid_t reader) const;
  Result<wire::Claims> open_message(std::string_view token, uid_t reader) const;

  const TokenOptions options_;
  const std::string host_;
  mutable std::mutex mutex_;
  mutable std::shared_ptr<const TokenKeys> keys_;  // null: not read yet
};

/// The claims of a message's token that somebody else has checked. Errors: protocol_authentication.
Result<Decoded> read_checked_token(std::string_view token);

}  // namespace flurm::auth
