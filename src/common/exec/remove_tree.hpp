// exec/remove_tree.hpp — removes a directory tree whose contents a user controls.
#pragma once
#include <string>

#include "base/result.hpp"

namespace flurm::exec {

/// Removes `path` and everything below it. A missing `path` is no error. The caller must trust the directories above
/// `path`; TrustedDir::remove_tree() does not look them up again.
///
/// It follows no symbolic link at or below `path`, and enters no mount point. It needs about 20 descriptors and
/// constant memory at any depth, and time in proportion to the number of entries, so an event loop must not call it.
/// After an error it continues with the other entries. Any thread may call it.
/// Errors: io, with the number of entries that are left, the first of them and its error.
Result<void> remove_tree(const std::string& path);

/// The same for the entry `name` of the open directory `parent`. `shown` is the entry's path in error messages.
Result<void> remove_tree_at(int parent, const std::string& name, const std::string& shown);

}  // namespace flurm::exec
