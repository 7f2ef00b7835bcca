// leader/child.hpp — waiting for a program that the controller has started. Loop thread only.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <functional>

#include "base/result.hpp"
#include "io/task.hpp"
#include "leader/pauses.hpp"

namespace flurm::ctld {

/// Its wait status. `pid` leads a process group, which is killed when the time is up or it is not `wanted` any more;
/// that is asked after each rest in `pauses`. Errors: timed_out, closed.
io::Task<Result<int>> child_ended(Pauses& pauses, pid_t pid, std::uint64_t patience_ms, std::function<bool()> wanted);

}  // namespace flurm::ctld
