// path_check/permissions.hpp — whether ordinary users can change a configured path, or read a secret in it.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "auth/users.hpp"

namespace flurm::path_check {

struct ConfiguredPath {
  enum class Rule : std::uint8_t {
    not_writable,            ///< if it is missing, users must not be able to create it
    not_writable_if_exists,  ///< for a file that a site need not have
    may_be_sticky,           ///< as not_writable, but all may write it if it is sticky
    not_readable,            ///< nor writable, if it exists; its group may read it
  };
  std::string key;      ///< of the setting, or the name of a configuration file
  std::string pattern;  ///< a path, or a glob; ignored unless it is absolute
  Rule rule = Rule::not_writable;
};

struct Finding {
  std::string key;
  std::string text;  ///< such as "users can change /srv/prolog, because /srv is writable by all users"
  bool operator==(const Finding&) const = default;
};

/// At most one finding for each path. Root, the effective user and `slurm_user` are trusted, and so are root's group
/// and a primary group that has the name of its trusted user. Blocks on file systems and the name service; any thread.
std::vector<Finding> check_paths(const std::vector<ConfiguredPath>& paths, const auth::User& slurm_user);

/// Sorted, without duplicates. Unlike the texts, anybody may learn them.
std::vector<std::string> keys_of(const std::vector<Finding>& findings);
void log_findings(const std::vector<Finding>& findings);

}  // namespace flurm::path_check
