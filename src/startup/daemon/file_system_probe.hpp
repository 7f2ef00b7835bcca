// daemon/file_system_probe.hpp — finds out at start-up whether a file system hangs.
#pragma once
#include <string>

namespace flurm::daemon {

/// Whether an access to `path` returns within three seconds; an error counts as a response. Blocks, and forks.
bool file_system_responds(const std::string& path);

}  // namespace flurm::daemon
