// auth/used_tokens.cpp — see used_tokens.hpp.
#include "auth/used_tokens.hpp"

#include <utility>

namespace flurm::auth {

Result<void> UsedTokens::note(Token token, TimeS now) {
  const std::lock_guard lock(mutex_);
  while (!tokens_.empty() && tokens_.begin()->expires < now) {
    const uid_t owner = tokens_.begin()->uid;
    if (--counts_[owner] == 0) counts_.erase(owner);
    tokens_.erase(tokens_.begin());
  }
  std::size_t& count = counts_[token.uid];
  if (count >= kOfUserMax)
    return fail(Errc::protocol_authentication,
                "user {} has reached the limit of {} requests with unexpired tokens; try again later", token.uid,
                count);
  if (!tokens_.insert(std::move(token)).second) return fail(Errc::protocol_authentication, "replayed credential");
  ++count;
  return {};
}

}  // namespace flurm::auth
