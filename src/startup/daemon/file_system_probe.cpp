// daemon/file_system_probe.cpp — see file_system_probe.hpp.
#include "daemon/file_system_probe.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cerrno>

#include "base/descriptors.hpp"

namespace flurm::daemon {
namespace {

constexpr int kProbeTimeoutS = 3;

/// Its exit closes `pipe_end`. If it hangs, it must hold no port or terminal of the daemon.
[[noreturn]] void probe_and_exit(const char* path, int pipe_end) {
  dup2(pipe_end, 0);
  close_descriptors(1);
  alarm(2 * kProbeTimeoutS);
  struct statvfs about{};
  statvfs(path, &about);
  _exit(0);
}

}  // namespace

// The probe is an orphaned process, because a hung thread would block setuid().
bool file_system_responds(const std::string& path) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return true;
  const pid_t child = fork();
  if (child == 0) {
    if (fork() == 0) probe_and_exit(path.c_str(), ends[1]);
    _exit(0);
  }
  close(ends[1]);
  if (child > 0) waitpid(child, nullptr, 0);
  pollfd finished{ends[0], POLLIN, 0};
  int ready = 0;
  do ready = poll(&finished, 1, kProbeTimeoutS * 1000);
  while (ready < 0 && errno == EINTR);
  close(ends[0]);
  return ready != 0;
}

}  // namespace flurm::daemon
