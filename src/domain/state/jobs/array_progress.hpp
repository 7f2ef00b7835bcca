// state/jobs/array_progress.hpp — how far a job array is, without a look at each of its tasks.
//
// Dependencies and mails ask this whenever a task starts or ends. The counts are derived from the jobs and not stored.
#pragma once
#include <cstdint>
#include <vector>

#include "model/job.hpp"

namespace flurm::state {

struct ClusterState;

/// Of an array's tasks that have a record other than the array's own.
struct ArrayCounts {
  std::int32_t records = 0, pending = 0, ended = 0, finished = 0, good = 0, staged_out = 0;
};

/// Of several arrays: their records other than their own.
struct TaskRecords {
  std::uint64_t all = 0, finished = 0;
  std::uint64_t waiting = 0;    ///< includes the tasks that an aftercorr dependency will give a record
  std::uint64_t unstarted = 0;  ///< pending tasks without a record
  bool operator==(const TaskRecords&) const = default;
};

/// Whether one of them is aftercorr.
bool has_corresponding_tasks(const std::vector<model::Dependency>& dependencies);

struct Progress {
  bool known = false;    ///< there is a record
  bool pending = false;  ///< one of them waits
  // Of all records:
  bool ended = true;
  bool finished = true;  ///< ended and cleaned up
  bool good = true;      ///< finished with exit code 0
  bool staged_out = true;
  bool operator==(const Progress&) const = default;
};

Progress progress_of(const model::Job& job);
/// Of the records that ClusterState::with_array() gives, and of the tasks that have only a result.
Progress progress_of_array(const ClusterState& state, JobId id);
Progress progress_of_task(const ClusterState& state, JobId array, std::uint32_t task);

/// `job` takes the place of `old`; null where there is none.
void count_in_array(ClusterState& state, const model::Job* old, const model::Job* job);

}  // namespace flurm::state
