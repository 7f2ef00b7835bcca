// io/reap.cpp — see reap.hpp.
#include "io/reap.hpp"

#include <sys/wait.h>

#include <cerrno>
#include <system_error>
#include <thread>

#include "base/log.hpp"

namespace flurm::io {

void reap_when_dead(pid_t pid) {
  if (waitpid(pid, nullptr, WNOHANG) != 0) return;
  try {
    std::thread([pid] {
      while (waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
      }
    }).detach();
  } catch (const std::system_error& error) {
    log(Level::warn, "process.not_reaped", {{"pid", pid}, {"error", error.what()}});
  }
}

}  // namespace flurm::io
