// exec/identity.hpp — who a task runs as.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace flurm::exec {

struct Identity {
  std::uint32_t uid = 0, gid = 0;
  std::vector<std::uint32_t> gids;  ///< supplementary groups
  std::string name;                 ///< login name
};

/// Proof that this process has become a user for good. A UserPath cannot be opened without it.
class AsUser {
  AsUser() = default;
  friend Result<AsUser> become(const Identity& user, int user_namespace);
  friend std::optional<AsUser> become_with_system_calls(const Identity& user, int user_namespace);
};

/// Makes this process the user for good: groups and real, effective and saved IDs, without capabilities. The user cannot
/// trace it or read its memory until it calls exec. Not being root is fine where `user` already is who we are; groups
/// then stay. user_namespace: entered first, and the IDs are those inside; -1: none. Errors: eperm; node_set_uid_or_gid
/// with a namespace.
Result<AsUser> become(const Identity& user, int user_namespace = -1);
/// The same for a child with one thread in which the C library's locks may be taken. Sets errno if it fails.
std::optional<AsUser> become_with_system_calls(const Identity& user, int user_namespace);

}  // namespace flurm::exec
