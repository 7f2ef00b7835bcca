// auth/sack.hpp — the local socket from which programs of users get credentials of auth/slurm ("SACK", slurm 26.05
// src/common/sack_api.c): its places, its messages, and the side that asks. daemon/sack_server.hpp is the other one.
#pragma once
#include <string>
#include <variant>
#include <vector>

#include "auth/authenticator.hpp"

namespace flurm::auth {

/// Ask for a token around a payload, or for a check of one.
struct SackCreate {
  uid_t restrict_uid = 0;
  std::string payload;
  bool operator==(const SackCreate&) const = default;
};
struct SackVerify {
  std::string token;
  bool operator==(const SackVerify&) const = default;
};
using SackRequest = std::variant<SackCreate, SackVerify>;

/// A request's first bytes: u16 version, u32 length of what follows the version, u32 number.
inline constexpr std::size_t kSackHeader = 10;
inline constexpr std::size_t kSackRequestMax = std::size_t{300} << 10;

std::string pack_sack_request(const SackRequest& request);
/// How long the request is whose beginning this is, at least kSackHeader bytes. Errors: corrupt.
Result<std::size_t> sack_request_size(std::string_view beginning);
/// Of a whole request. Errors: corrupt.
Result<SackRequest> read_sack_request(std::string_view bytes);
/// The answer to SackCreate.
std::string pack_sack_token(const std::string& token);

/// Where clients look, in this order: SLURM_SACK_SOCKET alone where it is set, else the sockets of the cluster, of
/// sackd and slurmd, of slurmctld and of slurmdbd.
std::vector<std::string> sack_sockets(const std::string& cluster);

/// Credentials for a program that must not know the key: a daemon of this machine makes and checks them.
class SackClient final : public Authenticator {
 public:
  /// sockets: the first that answers is asked.
  explicit SackClient(std::vector<std::string> sockets) : sockets_(std::move(sockets)) {}

  wire::AuthSection::Plugin plugin() const override { return wire::AuthSection::slurm; }
  Result<void> reach() const override;
  Result<std::string> encode(std::string_view payload, std::optional<uid_t> restrict_uid = std::nullopt) const override;
  Result<Decoded> decode(std::string_view credential) const override;
  /// No program of a user signs for jobs. Errors: not_supported, all of them.
  Result<std::string> sign(const wire::Cred& cred) const override;
  Result<std::string> sign(const wire::SbcastCred& cred) const override;
  Result<std::string> sign(const wire::NodeAddrs& addresses, std::uint16_t version) const override;
  Result<void> verify(std::string_view signature, std::string_view signed_bytes, uid_t signer) const override;

 private:
  std::vector<std::string> sockets_;
};

}  // namespace flurm::auth
