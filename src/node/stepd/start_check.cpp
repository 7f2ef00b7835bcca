// stepd/start_check.cpp — see start_check.hpp.
#include "stepd/start_check.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <tuple>

#include "base/descriptors.hpp"
#include "exec/cgroup_files.hpp"
#include "exec/fd.hpp"
#include "exec/process_handle.hpp"
#include "exec/step_check.hpp"
#include "exec/step_protocol.hpp"
#include "fmt/format.h"

namespace flurm::stepd {
namespace {

/// What a launch or a termination would fail to do on this kernel, with errno; null if nothing.
const char* missing_ability() {
  const exec::ProcessHandle self = exec::ProcessHandle::open(getpid());
  if (!self) return "call pidfd_open, which needs Linux 5.3";
  if (!self.signal(0)) return "call pidfd_send_signal";
  if (!close_descriptors(static_cast<unsigned>(self.fd()) + 1)) return "call close_range or read /proc/self/fd";
  const pid_t child = fork();
  if (child == 0) _exit(0);
  return child < 0 || waitpid(child, nullptr, 0) != child ? "start a process" : nullptr;
}

}  // namespace

int run_start_check(char** arguments) {
  for (; *arguments != nullptr; ++arguments) std::ignore = exec::move_to_cgroup(*arguments, 0);  // as for a step
  if (const char* missing = missing_ability()) {
    std::ignore = exec::write_all(2, fmt::format("cannot {}: {}\n", missing, std::strerror(errno)));
    return 1;
  }
  const auto result = fmt::format("{}{} to {}\n", exec::kCheckPassed, exec::kStepProtocolOldest, exec::kStepProtocol);
  return exec::write_all(1, result) ? 0 : 1;
}

}  // namespace flurm::stepd
