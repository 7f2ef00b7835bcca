// cli/observe.hpp — `flurm status`, `health`, `nodes`, `explain`, `scheduler status` and `inspect`: a controller words
// the answer, and the tool prints it.
#pragma once
#include <map>
#include <string>

#include "base/result.hpp"

namespace flurm::cli {

struct ObserveOptions {
  std::string local_dir;
  std::string controller;  ///< ask only this one
  bool json = false;
};

/// Asks in the user's name. `leader_first`: the leader knows more about this than the others.
/// `parameters`: of the query, each followed by "&".
Result<void> print_report(const ObserveOptions& options, const std::string& path, bool leader_first,
                          const std::string& parameters = "");
using Parameters = std::map<std::string, std::string>;
/// The same with values as the user typed them. `takes_times`: `since` and `until` are sent as Unix seconds.
Result<void> print_report(const ObserveOptions& options, const std::string& path, const Parameters& parameters,
                          bool takes_times);
Result<void> explain_job(const ObserveOptions& options, const std::string& job);
Result<void> explain_node(const ObserveOptions& options, const std::string& node);
/// As monitoring systems read it: 0 healthy, 1 degraded, 2 unhealthy or nobody answers, 3 the configuration is
/// unreadable.
int check_health(const ObserveOptions& options);

}  // namespace flurm::cli
