// io/file_access.hpp — work on a file that may be on a hung file system. Loop thread only.
#pragma once
#include <string>
#include "io/loop.hpp"
#include "io/task.hpp"

namespace flurm::io {

/// Runs `work` on a worker. Calls with the same `what` run in order, so a hang costs one thread and delays nothing
/// else. The health report names `what` while the work is overdue.
Task<> access_file(Loop& loop, std::string what, Callback work);

}  // namespace flurm::io
