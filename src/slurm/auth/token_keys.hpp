// auth/token_keys.hpp — the keys that sign the tokens of auth/slurm: slurm.key, or slurm.jwks with several.
#pragma once
#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/types.hpp"

namespace flurm::auth {

struct TokenKey {
  std::optional<std::string> id;  ///< `kid`; slurm.key's has none
  std::string secret;
  TimeS expires;  ///< 0: never
};

/// HMAC-SHA256 of the text.
std::string token_mac(const TokenKey& key, std::string_view text);
/// Whether `mac` is that of the text, in a time that does not depend on where they differ.
bool token_mac_matches(const TokenKey& key, std::string_view text, std::string_view mac);

/// The bytes of a file with keys, whose owner is as TokenKeys::read() says and whose mode has none of `forbidden`.
/// Errors: einval.
Result<std::string> read_key_file(const std::string& file, std::optional<uid_t> slurm_user, mode_t forbidden);

class TokenKeys {
 public:
  static constexpr std::size_t kFileMax = 1 << 20, kSecretMin = 16, kKeysMax = 1000;

  /// Reads the file, which the rights of others must not reach, and which is root's, this process's user's or
  /// `slurm_user`'s (none: not known yet). Errors: einval, with the file and what to do.
  static Result<TokenKeys> read(const std::string& file, std::optional<uid_t> slurm_user);
  /// Of a text. jwks: a JSON Web Key Set, else one key's bytes. Errors: einval.
  static Result<TokenKeys> parse(std::string text, bool jwks);

  /// What signs: the one whose `use` is "default", else the first.
  const TokenKey& usual() const { return keys_[usual_]; }
  /// What checks a token whose header names this `kid`. With slurm.key that is always the same one. Null: there is
  /// none.
  const TokenKey* find(const std::optional<std::string>& id) const;

 private:
  std::vector<TokenKey> keys_;  // one at least
  std::size_t usual_ = 0;
};

/// Where the keys are, as Slurm looks for them: SLURM_SACK_JWKS of the environment, slurm.jwks in `folder` (that of
/// slurm.conf), SLURM_SACK_KEY, slurm.key; at last in /etc/slurm, where nodes have them whose slurm.conf comes from the
/// controller. Nothing: there are none.
std::optional<std::string> find_token_keys(const std::string& folder);
/// Whether such a file is a key set, which its name or SLURM_SACK_JWKS says.
bool is_key_set(const std::string& file);

}  // namespace flurm::auth
