// auth/used_tokens.hpp — tokens that are good once, from their use until they expire.
//
// Nothing is forgotten before, so a user whose share is full is refused. Others are not.
#pragma once
#include <sys/types.h>

#include <map>
#include <mutex>
#include <set>
#include <string>

#include "base/result.hpp"
#include "base/types.hpp"

namespace flurm::auth {

class UsedTokens {
 public:
  static constexpr std::size_t kOfUserMax = 100'000;

  struct Token {
    TimeS expires;  ///< first: the order is that of their ends
    uid_t uid = 0;
    std::string once;  ///< its random bytes
    auto operator<=>(const Token&) const = default;
  };

  /// From any thread. Errors: protocol_authentication (used before; its user has too many).
  Result<void> note(Token token, TimeS now);

 private:
  std::mutex mutex_;
  std::set<Token> tokens_;
  std::map<uid_t, std::size_t> counts_;
};

}  // namespace flurm::auth
