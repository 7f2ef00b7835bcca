// auth/authenticator.cpp — see authenticator.hpp.
#include "auth/authenticator.hpp"

#include "auth/web_tokens.hpp"

namespace flurm::auth {

Result<uid_t> Authenticator::token_user(std::string_view token) const {
  if (!web_tokens_) return fail(WebTokens::not_accepted());
  FLURM_TRY(const User user, web_tokens_->user_of(token));
  return user.uid;
}

}  // namespace flurm::auth
