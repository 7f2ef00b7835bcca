// exec/space_mounts.hpp — mounts one of a job's private directories.
#pragma once
#include <string>
#include <string_view>

namespace flurm::exec {

/// An option for a path that its user may control: a symbolic link in it could put the directory over /etc.
inline constexpr std::string_view kNoSymlinks = "x-no-symlinks";

/// Binds `source` to `target`, or mounts a new tmpfs if `source` is empty. options: as for mount(8); those that are not
/// flags go to the tmpfs. False, with errno, if it fails.
bool mount_private(const std::string& source, const std::string& target, std::string_view options);

}  // namespace flurm::exec
