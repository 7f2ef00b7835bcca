// io/reap.hpp — the end of a child that has been killed.
#pragma once
#include <sys/types.h>

namespace flurm::io {

/// Returns at once: a process that waits for a dead file server outlives SIGKILL for as long as that is away. Any
/// thread.
void reap_when_dead(pid_t pid);

}  // namespace flurm::io
