// daemon/path_walk.hpp — resolves a path for a privileged process, without following links that others control.
//
// Root and the effective user are "trusted" here; everybody else is "another user".
#pragma once
#include <sys/types.h>
#include <string>
#include <vector>
#include "base/result.hpp"
#include "exec/fd.hpp"

namespace flurm::daemon {

struct WalkedPath {
  exec::Fd directory;  ///< the last directory on the path that exists; opened with O_PATH
  uid_t owner = 0;     ///< of that directory
  /// The components below it. The first one is missing, or is neither a directory nor a link.
  std::vector<std::string> rest;
  bool is_fixed = true;  ///< no other user can change where the path leads
};

/// Follows a symbolic link only if the link and its directory have a trusted owner.
/// Errors: eperm (another link is on the path), io.
Result<WalkedPath> walk_path(const std::string& path);

/// Opens the regular file that walk_path() finds, with `flags` of open(2). Errors: eperm, io.
Result<exec::Fd> open_walked_file(const std::string& path, int flags, mode_t mode = 0);

}  // namespace flurm::daemon
