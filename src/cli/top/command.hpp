// cli/top/command.hpp — `flurm top`: a live view of jobs and nodes in the terminal.
#pragma once
#include <string>

#include "base/result.hpp"

namespace flurm::cli {

struct TopOptions {
  std::string local_dir;
  bool shows_all = false;
};

Result<void> run_top(const TopOptions& options);

}  // namespace flurm::cli
