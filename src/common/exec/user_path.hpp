// exec/user_path.hpp — a path that a user has chosen, and that only a process of that user may use.
#pragma once
#include <string>
#include <string_view>
#include <utility>

#include "exec/identity.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::exec {

/// Any string converts to one, but it does not convert back: no function that root uses on files accepts it.
class UserPath {
 public:
  UserPath() = default;
  UserPath(std::string path) : path_(std::move(path)) {}
  UserPath(const char* path) : path_(path) {}

  /// For messages and for building other paths.
  std::string_view text() const { return path_; }
  /// For system calls.
  const char* c_str(AsUser) const { return path_.c_str(); }
  bool operator==(const UserPath&) const = default;

  /// Opens it for a task's output, and creates its missing directories. Makes only system calls. -1 and errno if it
  /// fails.
  int open_output(AsUser user, bool append) const;

  /// For fields(): it is packed as a string.
  void field(codec::Archive& ar, const char* name);

 private:
  std::string path_;
};

}  // namespace flurm::exec
