// state/jobs/task_results.hpp — how those tasks of an array ended that have no record, so that dependencies outlive a
// purge.
//
// The results of an array are kept until its last record is purged. They take about a bit per task. Of a task that did
// not succeed, the progress is kept too, for `flurm explain` and `flurm rerun`.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/boxed.hpp"
#include "model/job.hpp"

namespace flurm::state {

struct ClusterState;

enum class TaskResult : std::uint8_t {
  succeeded,
  failed,
  cancelled_in_bulk,  ///< with so many others that they share one record
};

/// A purged task. Its script and the rest of its request are those of its array.
struct FailedTask {
  model::Job job;  ///< without request and payload
  std::uint64_t pn_min_memory = kNoVal64;
  std::string mem_per_tres;
  std::uint32_t time_limit = kNoVal32;
};
void fields(codec::Archive& ar, FailedTask& task);
FailedTask as_failed_task(model::Job job);

/// Up to 64 neighbouring tasks of one array, with the same result; or one failed task.
struct TaskResults {
  std::uint64_t key = 0, tasks = 0;
  Boxed<FailedTask> failed{};
};
void fields(codec::Archive& ar, TaskResults& results);

/// For forget(), after it has removed the job.
void note_purged(ClusterState& state, const model::Job& job);
/// For put_job(), when a record has finished.
void note_finished(ClusterState& state, const model::Job& job);
/// slurmctld only knows that some task has failed.
void note_failure_of_unknown_task(ClusterState& state, JobId array);
/// For tasks that an earlier array has run.
void note_results(ClusterState& state, JobId array, const model::TaskSet& tasks, TaskResult result);
/// The task must have the result `failed`. Once 100,000 of all arrays are kept, an array gets at most ten.
void keep_failed_task(ClusterState& state, JobId array, FailedTask task);
/// The task gets a record again.
void forget_result(ClusterState& state, JobId array, std::uint32_t task);

/// Null if only the task's result is known, or nothing.
const FailedTask* failed_task(const ClusterState& state, JobId array, std::uint32_t task);
/// Of those that are kept, the one with the highest client_exit_code(); null if there is none.
const FailedTask* worst_failed_task(const ClusterState& state, JobId array);
/// What `sbatch --wait` makes of the job's status. Source: slurm 26.05 src/sbatch/sbatch.c _job_wait().
std::uint32_t client_exit_code(const model::Job& job);
/// In ascending order.
std::vector<std::uint32_t> tasks_with_result(const ClusterState& state, JobId array, TaskResult result);
std::optional<TaskResult> result_of_task(const ClusterState& state, JobId array, std::uint32_t task);
/// Whether a task without a record did not succeed.
bool has_failed_task(const ClusterState& state, JobId array);
/// Those of `tasks` whose own record was purged.
std::vector<std::uint32_t> purged_among(const ClusterState& state, JobId array, const model::TaskSet& tasks);

}  // namespace flurm::state
