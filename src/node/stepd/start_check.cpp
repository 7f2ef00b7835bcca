// stepd/start_check.cpp — see start_check.hpp.
#include "stepd/start_check.hpp"

#include <sys/wait.h>

#include <string>
#include <tuple>

#include "exec/cgroup_files.hpp"
#include "exec/spawn.hpp"
#include "exec/step_check.hpp"

namespace flurm::stepd {

int run_start_check(char** arguments) {
  const std::string child_option = "--child";
  if (arguments[0] != nullptr && arguments[0] == child_option) return 0;
  for (; *arguments != nullptr; ++arguments) std::ignore = exec::move_to_cgroup(*arguments, 0);  // as for a step
  const Result<pid_t> child =
      exec::spawn({.program = "/proc/self/exe", .argv = {"flurmstepd", std::string(exec::kCheckOption), child_option}});
  if (!child) {
    (void)exec::write_all(2, "cannot start a process: " + child.error().text);
    return 1;
  }
  int status = 0;
  return waitpid(*child, &status, 0) == *child && status == 0 ? 0 : 1;
}

}  // namespace flurm::stepd
