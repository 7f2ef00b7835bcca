// auth/authenticator.hpp — who sent this, and sign this: what a site's AuthType and CredType stand for.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.hpp"
#include "base/types.hpp"
#include "wire/auth.hpp"
#include "wire/cred.hpp"
#include "wire/msg/node_addrs.hpp"

namespace flurm::auth {

/// What is said of a credential that is genuine.
enum class Validity : unsigned char {
  good,
  expired,   ///< older than its time to live
  rewound,   ///< made in the future: clocks differ
  replayed,  ///< decoded before on this machine
};
std::string_view validity_text(Validity validity);

struct Decoded {
  uid_t uid = 0;  ///< of the process that made the credential
  gid_t gid = 0;
  std::string payload;
  TimeS encode_time;
  TimeS expires;  ///< 0: not told
  Validity validity = Validity::good;
};

class WebTokens;

/// May block: call from worker threads. All members may be called from any thread at once.
class Authenticator {
 public:
  virtual ~Authenticator() = default;

  /// As a message's credential names it.
  virtual wire::AuthSection::Plugin plugin() const = 0;

  /// Whether credentials can be made now; reads changed keys. Errors: auth_cred_invalid (a daemon does not answer),
  /// einval (the keys cannot be used, and waiting does not help).
  virtual Result<void> reach() const = 0;

  /// restrict_uid: only this user can decode it. Errors: auth_cred_invalid.
  virtual Result<std::string> encode(std::string_view payload,
                                     std::optional<uid_t> restrict_uid = std::nullopt) const = 0;

  /// Errors: protocol_authentication (not genuine, or not meant for us), auth_cred_invalid (a daemon does not answer).
  /// A genuine credential that is not good is no error: look at `validity`.
  virtual Result<Decoded> decode(std::string_view credential) const = 0;

  /// The signature of a job's credential; `signed_bytes` is set. Errors: auth_cred_invalid.
  virtual Result<std::string> sign(const wire::Cred& cred) const = 0;
  virtual Result<std::string> sign(const wire::SbcastCred& cred) const = 0;
  /// A credential around the addresses, for receivers that speak `version`.
  virtual Result<std::string> sign(const wire::NodeAddrs& addresses, std::uint16_t version) const = 0;

  /// Checks the signature of one of the first two, which `signer` (SlurmUser) or root has made.
  /// Errors: node_invalid_job_credential; auth_cred_invalid (a daemon does not answer).
  virtual Result<void> verify(std::string_view signature, std::string_view signed_bytes, uid_t signer) const = 0;

  /// What the third has signed, if `signer` or root made it. Its age does not matter, since a step keeps its
  /// credential for as long as it runs. Errors: protocol_authentication, corrupt, auth_cred_invalid.
  virtual Result<wire::NodeAddrs> read_addresses(std::string_view credential, std::uint16_t version,
                                                 uid_t signer) const;

  /// Whose token of auth/jwt this is. Errors: protocol_authentication, with the reason, which its sender may be told.
  virtual Result<uid_t> token_user(std::string_view token) const;
  /// What checks and makes such tokens (web_tokens.hpp); null in programs that take none.
  WebTokens* web_tokens() const { return web_tokens_.get(); }
  /// Before other threads know this object.
  void set_web_tokens(std::shared_ptr<WebTokens> tokens) { web_tokens_ = std::move(tokens); }

 private:
  std::shared_ptr<WebTokens> web_tokens_;
};

}  // namespace flurm::auth
