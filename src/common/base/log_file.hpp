// base/log_file.hpp — who may read a log that a daemon creates.
#pragma once
#include <sys/stat.h>

#include <string>

namespace flurm {

/// A log tells what every user does, so only its owner reads it. A site lets a group read along by setting the
/// set-group-id bit of the log's folder.
inline mode_t new_log_mode(const std::string& path) {
  const std::string folder = path.substr(0, path.rfind('/') + 1) + ".";
  struct stat facts{};
  return stat(folder.c_str(), &facts) == 0 && (facts.st_mode & S_ISGID) != 0 ? 0640 : 0600;
}

}  // namespace flurm
