// cli/simulate/command.hpp — `flurm simulate`.
#pragma once
#include <string>
#include <vector>

#include "base/result.hpp"

namespace flurm::cli {

/// See docs/configure/simulation.md.
struct SimulateOptions {
  std::string jobs, reservations, since, until, faults;
  bool accounting = false, queue = false;
  std::string config, local_dir, compare;
  std::vector<std::string> accounts, compare_accounts, settings;
  std::string report, schedule;
  bool json = false, suggests = false;
  std::size_t trials = 0;  ///< 0: by the number of jobs
  std::size_t forecasts = 0;
};

Result<void> simulate(const SimulateOptions& options);

}  // namespace flurm::cli
