// state/jobs/purged_tasks.cpp — see purged_tasks.hpp.
#include "state/jobs/purged_tasks.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "fmt/format.h"
#include "recovery/rerun.hpp"
#include "state/jobs/partition_list.hpp"
#include "state/jobs/task_results.hpp"

namespace flurm::state {
namespace {

/// Like the array's record, as far as that says nothing about a run.
model::Job task_like(const ClusterState& state, const model::Job& own, TaskResult result) {
  model::Job job;
  job.request = own.request;
  job.state.base = result == TaskResult::succeeded ? model::JobBase::complete
                   : result == TaskResult::failed  ? model::JobBase::failed
                                                   : model::JobBase::cancelled;
  job.exit_code = result == TaskResult::failed ? recovery::kUnknownStatus : 0;
  job.dependencies = own.dependencies;
  job.priority = std::max(state.lowest_priority, 1U);
  job.time_limit = own.time_limit;
  job.time_limit_implied = own.time_limit_implied;
  job.partition = listed_partitions(own);
  job.submit_time = own.submit_time;
  job.requeue_allowed = own.requeue_allowed;
  return job;
}

model::Job with_own_amounts(const model::Job& own, const FailedTask& task) {
  model::Job job = task.job;
  job.request = own.request;
  if (own.request->pn_min_memory == task.pn_min_memory && own.request->mem_per_tres.str() == task.mem_per_tres &&
      own.request->time_limit == task.time_limit)
    return job;
  auto request = std::make_shared<model::JobRequest>(*own.request);
  request->pn_min_memory = task.pn_min_memory;
  request->mem_per_tres = task.mem_per_tres;
  request->time_limit = task.time_limit;
  job.request = std::move(request);
  return job;
}

}  // namespace

std::string task_list_text(std::vector<std::uint32_t> tasks) {
  std::ranges::sort(tasks);
  std::string text;
  for (std::size_t first = 0, last = 0; first < tasks.size(); first = ++last) {
    while (last + 1 < tasks.size() && tasks[last + 1] <= tasks[last] + 1) ++last;
    text += fmt::format("{}{}", text.empty() ? "" : ",", tasks[first]);
    if (tasks[last] != tasks[first]) text += fmt::format("-{}", tasks[last]);
  }
  return text;
}

model::TaskSet task_set_of(std::vector<std::uint32_t> tasks) {
  std::ranges::sort(tasks);
  tasks.erase(std::ranges::unique(tasks).begin(), tasks.end());
  return model::TaskSet::from_sorted(tasks);
}

std::vector<std::uint32_t> task_numbers(const model::TaskSet& set) {
  std::vector<std::uint32_t> tasks;
  for (const model::TaskSet::Range& range : set.ranges())
    for (std::uint64_t task = range.first; task <= range.last; task += range.step)
      tasks.push_back(static_cast<std::uint32_t>(task));
  return tasks;
}

std::vector<std::uint32_t> task_numbers(const model::Job& job) {
  if (!job.array) return {};
  return job.array->task == kNoVal32 ? task_numbers(job.array->pending) : std::vector{job.array->task};
}

std::optional<model::Job> purged_task(const ClusterState& state, JobId array, std::uint32_t task) {
  const model::Job* own = state.first_of_array(array);
  const std::optional<TaskResult> result = result_of_task(state, array, task);
  if (!own || !own->array || !result) return std::nullopt;
  const FailedTask* failed = failed_task(state, array, task);
  model::Job job = failed ? with_own_amounts(*own, *failed) : task_like(state, *own, *result);
  job.payload = own->payload;
  job.assoc = own->assoc;
  job.qos = own->qos;
  job.qos_by_operator = own->qos_by_operator;
  job.array = model::ArrayPart{.array_job = array,
                               .task = task,
                               .max_running = own->array->max_running,
                               .task_count = own->array->task_count,
                               .task_min = own->array->task_min,
                               .task_max = own->array->task_max,
                               .task_step = own->array->task_step};
  return job;
}

std::vector<model::Job> purged_tasks(const ClusterState& state, JobId array, const model::TaskSet& among) {
  std::vector<model::Job> jobs;
  for (const TaskResult result : {TaskResult::succeeded, TaskResult::failed, TaskResult::cancelled_in_bulk}) {
    std::vector<std::uint32_t> alike;
    for (const std::uint32_t task : tasks_with_result(state, array, result)) {
      if (!among.empty() && !among.contains(task)) continue;
      if (result != TaskResult::failed || !failed_task(state, array, task)) {
        alike.push_back(task);
      } else if (auto job = purged_task(state, array, task)) {
        jobs.push_back(std::move(*job));
      }
    }
    auto shared = alike.empty() ? std::nullopt : purged_task(state, array, alike.front());
    if (!shared) continue;
    shared->array->task = kNoVal32;
    shared->array->pending = task_set_of(std::move(alike));
    jobs.push_back(std::move(*shared));
  }
  return jobs;
}

}  // namespace flurm::state
