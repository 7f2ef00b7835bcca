// stepd/start_check.hpp — see exec/step_check.hpp.
#pragma once

namespace flurm::stepd {

/// arguments: those after the option, up to a null pointer. Returns the exit status.
int run_start_check(char** arguments);

}  // namespace flurm::stepd
