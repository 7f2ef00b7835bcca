// auth/authenticator.cpp — see authenticator.hpp.
#include "auth/authenticator.hpp"

#include "auth/web_tokens.hpp"
#include "codec/unpack.hpp"

namespace flurm::auth {

Result<wire::NodeAddrs> Authenticator::read_addresses(std::string_view credential, std::uint16_t version,
                                                      uid_t signer) const {
  FLURM_TRY(const Decoded decoded, decode(credential));
  if (decoded.uid != signer && decoded.uid != 0)
    return fail(Errc::protocol_authentication, "the addresses are signed by uid {}, not by SlurmUser", decoded.uid);
  return codec::unpack<wire::NodeAddrs>(decoded.payload, version);
}

Result<uid_t> Authenticator::token_user(std::string_view token) const {
  if (!web_tokens_) return fail(WebTokens::not_accepted());
  FLURM_TRY(const User user, web_tokens_->user_of(token));
  return user.uid;
}

}  // namespace flurm::auth
