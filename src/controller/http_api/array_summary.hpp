// http_api/array_summary.hpp — how the tasks of a job array are doing. Any thread.
#pragma once
#include "http_api/failure_groups.hpp"
#include "http_api/records.hpp"

namespace flurm::api {

class ArraySummary {
 public:
  /// With the records in the queue and the results of purged tasks, as far as the viewer may see them.
  ArraySummary(const State& state, const Viewer& viewer, JobId array);

  /// Whether it has all tasks.
  bool is_complete() const { return submitted_ != 0 && counted_ >= submitted_; }
  /// A record of accounting; one that has been counted is left out.
  void add_past(const model::Job& task);
  /// Of a purged array that was submitted again: no rerun is advised then.
  void set_replacement(JobId id) { replacement_ = id; }
  bool empty() const { return counted_ == 0; }
  /// Unless it is empty().
  const model::Job& any_task() const { return any_task_; }
  /// The one with the lowest index; null if none has failed.
  const model::Job* first_failed() const { return first_failed_ ? &*first_failed_ : nullptr; }

  std::string sentence() const;
  Json json() const;
  std::string text() const;

 private:
  void add(const model::Job& task);
  std::string rerun() const;
  std::string first_failure() const;

  const State& state_;
  const Viewer& viewer_;
  JobId array_, replacement_;
  model::Job any_task_;
  std::uint64_t submitted_ = 0, counted_ = 0;
  std::map<std::string_view, std::uint64_t> states_;
  std::vector<std::uint32_t> failed_;
  std::optional<model::Job> first_failed_;
  FailureGroups groups_;
  bool has_purged_ = false;  ///< the results of purged tasks have been counted
};

}  // namespace flurm::api
