// http_api/expected_start.hpp — when a pending job will start, and how certain that is. Any thread.
#pragma once
#include "http_api/records.hpp"
#include "sched/types/explain.hpp"

namespace flurm::api {

/// For sched::explain(), in the controller's time zone.
sched::Recurrence local_recurrence(TimeS now);

/// `scontrol update` for only this job, or only the pending tasks of this array. Empty if there is no such command.
std::string update_command(const model::Job& job, std::string_view arguments);

struct ExpectedStart {
  Json json;
  std::vector<std::string> lines;
  std::string brief;  ///< for a table
};
ExpectedStart expected_start(const State& state, const Viewer& viewer, const model::Job& job,
                             const sched::Explanation& found, TimeS now);

}  // namespace flurm::api
