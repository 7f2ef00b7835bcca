// stepd/start_check.cpp — see start_check.hpp.
#include "stepd/start_check.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <tuple>

#include "exec/cgroup_files.hpp"
#include "exec/fd.hpp"
#include "exec/step_check.hpp"
#include "exec/step_protocol.hpp"
#include "fmt/format.h"

namespace flurm::stepd {

int run_start_check(char** arguments) {
  for (; *arguments != nullptr; ++arguments) std::ignore = exec::move_to_cgroup(*arguments, 0);  // as for a step
  const pid_t child = fork();
  if (child == 0) _exit(0);
  if (child < 0 || waitpid(child, nullptr, 0) != child) {
    std::ignore = exec::write_all(2, fmt::format("cannot start a process: {}\n", std::strerror(errno)));
    return 1;
  }
  const auto result = fmt::format("{}{} to {}\n", exec::kCheckPassed, exec::kStepProtocolOldest, exec::kStepProtocol);
  return exec::write_all(1, result) ? 0 : 1;
}

}  // namespace flurm::stepd
