// cli/wait.hpp — `flurm wait`: blocks until jobs have finished, and exits with their result.
#pragma once
#include <string>
#include <vector>

namespace flurm::cli {

/// As those of timeout(1). A job that exits with one of them counts as 123.
inline constexpr int kWaitTimedOut = 124, kWaitFailed = 125;

struct WaitCommand {
  std::vector<std::string> jobs;
  std::string timeout, local_dir;
  bool json = false;
};

/// Returns the exit status.
int wait_for_jobs(const WaitCommand& command);

}  // namespace flurm::cli
