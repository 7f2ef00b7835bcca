// exec/step_output.hpp — what a step daemon knows about the output of its tasks, which shows that a job makes progress.
#pragma once
#include <cstdint>
#include <vector>

#include "base/user_path.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::exec {

struct StepOutput {
  std::uint64_t forwarded_at_ms = 0;  ///< when output last passed through the step daemon (CLOCK_MONOTONIC); 0: never
  std::vector<UserPath> files;        ///< which the tasks write to themselves, each once
};

void fields(codec::Archive& ar, StepOutput& m);

}  // namespace flurm::exec
