// path_check/permissions.hpp — whether users can change a configured path or read its secret, and whether a program
// runs.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "auth/users.hpp"
#include "conf/exemptions.hpp"
#include "exec/trusted_path.hpp"

namespace flurm::path_check {

struct ConfiguredPath {
  enum class Rule : std::uint8_t {
    not_writable,            ///< if it is missing, users must not be able to create it
    not_writable_if_exists,  ///< for a file that a site need not have
    program,                 ///< as not_writable, and it must be an executable file
    slurm_users_program,     ///< the same, and SlurmUser must be able to run it
    directory,               ///< as not_writable, for one in which the daemon uses no file of another user
    may_be_sticky,           ///< as directory, but all may write it if it is sticky
    not_readable,            ///< nor writable, if it exists; its group may read it
  };
  std::string key;      ///< of the setting, or the name of a configuration file
  std::string pattern;  ///< a path, or a glob; ignored if it is empty, or relative and no program
  Rule rule = Rule::not_writable;

  bool is_directory() const { return rule == Rule::directory || rule == Rule::may_be_sticky; }
};

struct Finding {
  /// All but the last are errors.
  enum class Kind : std::uint8_t { unsafe, not_executable, missing, unsafe_directory };
  std::string key;
  std::string text;  ///< such as "users can change /srv/prolog, because /srv is writable by all users"
  Kind kind = Kind::unsafe;
  bool operator==(const Finding&) const = default;

  bool is_error() const { return kind != Kind::unsafe_directory; }
};

/// Besides root and the effective user: `slurm_user`, root's group, a primary group that has the name of one of these
/// users, and TrustedUsers and TrustedGroups as far as this host knows them. Blocks on the name service; any thread.
exec::AlsoTrusted trusted_accounts(const auth::User& slurm_user, const conf::Exemptions& exemptions = {});

/// At most one finding for each path. Blocks on file systems; any thread.
std::vector<Finding> check_paths(const std::vector<ConfiguredPath>& paths, const exec::AlsoTrusted& trusted);
/// Checks only the paths whose findings are errors. Errors: eperm, with the first of them.
Result<void> require_safe_paths(std::vector<ConfiguredPath> paths, const exec::AlsoTrusted& trusted);
/// Its text, and what to do about it.
std::string advice_for(const Finding& finding);

/// Of unsafe paths: sorted, without duplicates. Unlike the texts, anybody may learn them.
std::vector<std::string> keys_of(const std::vector<Finding>& findings);
void log_findings(const std::vector<Finding>& findings);

}  // namespace flurm::path_check
