// state/jobs/purged_tasks.hpp — records for an array's purged tasks, made from their results and the array's record.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "state/cluster_state.hpp"

namespace flurm::state {

/// "1-3,7", as sbatch --array takes them.
std::string task_list_text(std::vector<std::uint32_t> tasks);
model::TaskSet task_set_of(std::vector<std::uint32_t> tasks);
std::vector<std::uint32_t> task_numbers(const model::TaskSet& set);
/// The record's task, or those that it stands for. Empty unless it is of an array.
std::vector<std::uint32_t> task_numbers(const model::Job& job);

/// The finished record of a task that has only a result. Its ID is 0 if that is not known.
std::optional<model::Job> purged_task(const ClusterState& state, JobId array, std::uint32_t task);

/// Those of `among`, or all if that is empty. Tasks of which only the result is known share one record for each result.
std::vector<model::Job> purged_tasks(const ClusterState& state, JobId array, const model::TaskSet& among);

}  // namespace flurm::state
