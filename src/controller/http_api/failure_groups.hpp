// http_api/failure_groups.hpp — an array's failed tasks by cause and by node, and the `flurm rerun` that would help.
// Any thread.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "http_api/records.hpp"

namespace flurm::api {

class FailureGroups {
 public:
  /// A single task that has failed.
  void add(const model::Job& task);

  /// Adds `causes`, `nodes`, and how many of each are not listed.
  void add_to(Json& array) const;
  std::string text() const;
  std::set<model::Outcome> causes() const;

 private:
  using Tasks = std::vector<std::uint32_t>;
  /// With the exit code, or 0 unless the cause is error.
  using Cause = std::pair<model::Outcome, std::uint32_t>;

  std::map<Cause, Tasks> by_cause_;
  std::map<std::string, Tasks> by_node_;
};

/// In place of rerun_command(), for a purged job that has been rerun.
std::string replacement_sentence(JobId replacement);

/// For `name`, of which `job` has failed. Empty if the viewer cannot rerun it.
std::string rerun_command(const State& state, const Viewer& viewer, const model::Job& job, const std::string& name,
                          const std::set<model::Outcome>& causes);

}  // namespace flurm::api
