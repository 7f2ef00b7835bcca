// state/jobs/task_results.cpp — see task_results.hpp.
#include "state/jobs/task_results.hpp"

#include <bit>
#include <map>
#include <memory>
#include <utility>

#include "codec/archive.hpp"
#include "model/format.hpp"
#include "state/cluster_state.hpp"
#include "state/jobs/last_attempt.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

constexpr std::uint32_t kTasksPerEntry = 64, kResultShift = 28, kEntryMask = (1U << kResultShift) - 1;

constexpr std::uint64_t results_key(JobId array, TaskResult result, std::uint32_t task) {
  return std::uint64_t{array.v} << 32 | static_cast<std::uint64_t>(result) << kResultShift | task / kTasksPerEntry;
}

/// After the keys of all results.
constexpr std::uint64_t failed_task_key(JobId array, std::uint32_t task) {
  return std::uint64_t{array.v} << 32 | std::uint64_t{3} << kResultShift | (task & kEntryMask);
}

constexpr std::uint64_t task_bit(std::uint32_t task) { return std::uint64_t{1} << task % kTasksPerEntry; }

void add_results(ClusterState& state, std::uint64_t key, std::uint64_t tasks) {
  if (const TaskResults* known = state.task_results.find(key)) tasks |= known->tasks;
  state.task_results.set(key, std::make_shared<const TaskResults>(TaskResults{key, tasks}));
}

void erase_entry(ClusterState& state, std::uint64_t key) {
  if (const TaskResults* entry = state.task_results.find(key); entry && entry->failed) --state.failed_tasks_kept;
  state.task_results.erase(key);
}

/// `visit(const FailedTask&)` returns whether to go on.
void for_failed_tasks(const ClusterState& state, JobId array, const auto& visit) {
  state.task_results.for_each_from(failed_task_key(array, 0), [&](std::uint64_t key, const auto& entry) {
    return key >> 32 == array.v && visit(*entry->failed);
  });
}

void erase_results(ClusterState& state, JobId array) {
  PersistentMap(state.task_results)
      .for_each_from(results_key(array, TaskResult::succeeded, 0), [&](std::uint64_t key, const auto&) {
        if (key >> 32 == array.v) erase_entry(state, key);
        return key >> 32 == array.v;
      });
}

}  // namespace

void fields(codec::Archive& ar, TaskResults& results) {
  ar("key", results.key);
  ar("tasks", results.tasks);
  ar("failed", codec::present_bool(results.failed), codec::since(model::kSafeDefaults));
}

void fields(codec::Archive& ar, FailedTask& task) {
  ar("id", task.job.id);
  model::progress_fields(ar, task.job);
  ar("pn_min_memory", task.pn_min_memory);
  ar("mem_per_tres", task.mem_per_tres);
  ar("requested_time_limit", task.time_limit);
}

FailedTask as_failed_task(model::Job job) {
  const auto request = std::exchange(job.request, nullptr);
  job.payload.reset();
  if (job.allocation) {  // the IDs of its nodes may be given to others
    model::Allocation allocation{.nodes = job.allocation->nodes};
    for (const model::NodeShare& share : job.allocation->shares)
      allocation.shares.push_back(
          {.node = kNoVal32, .cpus = share.cpus, .memory_mib = share.memory_mib, .gres = share.gres});
    job.allocation = std::make_shared<const model::Allocation>(std::move(allocation));
  }
  return {std::move(job), request->pn_min_memory, request->mem_per_tres.str(), request->time_limit};
}

void note_purged(ClusterState& state, const model::Job& job) {
  if (state.follows(Rule::knows_purged_results) && !progress_of(job).good) supersede_success(state, job);
  if (!job.array || !state.follows(Rule::keeps_task_results)) return;
  const JobId array = job.array->array_job;
  if (!state.first_of_array(array)) return erase_results(state, array);
  if (job.array->task == kNoVal32) return;
  const TaskResult result = progress_of(job).good ? TaskResult::succeeded : TaskResult::failed;
  add_results(state, results_key(array, result, job.array->task), task_bit(job.array->task));
  if (result == TaskResult::failed && state.follows(Rule::keeps_failed_tasks))
    keep_failed_task(state, array, as_failed_task(job));
}

void note_finished(ClusterState& state, const model::Job& job) {
  const bool is_bulk = job.array && job.array->task == kNoVal32 && job.array->array_job != job.id;
  if (!is_bulk || !state.follows(Rule::keeps_task_results) || !state.first_of_array(job.array->array_job)) return;
  note_results(state, job.array->array_job, job.array->pending, TaskResult::cancelled_in_bulk);
}

void note_results(ClusterState& state, JobId array, const model::TaskSet& tasks, TaskResult result) {
  std::map<std::uint64_t, std::uint64_t> entries;
  for (const model::TaskSet::Range& range : tasks.ranges())
    for (std::uint64_t each = range.first; each <= range.last; each += range.step) {
      const auto task = static_cast<std::uint32_t>(each);
      entries[results_key(array, result, task)] |= task_bit(task);
    }
  for (const auto& [key, bits] : entries) add_results(state, key, bits);
}

void note_failure_of_unknown_task(ClusterState& state, JobId array) {
  // A rerun must not remove this entry together with the results of real tasks.
  const std::uint32_t task = state.follows(Rule::keeps_failed_tasks) ? kNoVal32 : 0;
  if (state.follows(Rule::keeps_task_results)) add_results(state, results_key(array, TaskResult::failed, task), 0);
}

void keep_failed_task(ClusterState& state, JobId array, FailedTask task) {
  constexpr std::size_t kOfAllArrays = 100'000, kOfEachArray = 10;
  std::size_t own = 0;
  for_failed_tasks(state, array, [&](const FailedTask&) { return ++own < kOfEachArray; });
  if (state.failed_tasks_kept >= kOfAllArrays && own == kOfEachArray) return;
  TaskResults entry{.key = failed_task_key(array, task.job.array->task)};
  entry.failed = std::move(task);
  const std::uint64_t key = entry.key;
  if (!state.task_results.find(key)) ++state.failed_tasks_kept;
  state.task_results.set(key, std::make_shared<const TaskResults>(std::move(entry)));
}

void forget_result(ClusterState& state, JobId array, std::uint32_t task) {
  const std::optional<TaskResult> result = result_of_task(state, array, task);
  if (!result) return;
  const std::uint64_t key = results_key(array, *result, task);
  const std::uint64_t others = state.task_results.find(key)->tasks & ~task_bit(task);
  state.task_results.erase(key);
  if (others != 0) add_results(state, key, others);
  erase_entry(state, failed_task_key(array, task));
}

const FailedTask* failed_task(const ClusterState& state, JobId array, std::uint32_t task) {
  const TaskResults* entry = state.task_results.find(failed_task_key(array, task));
  return entry && entry->failed ? &*entry->failed : nullptr;
}

const FailedTask* worst_failed_task(const ClusterState& state, JobId array) {
  const FailedTask* worst = nullptr;
  for_failed_tasks(state, array, [&](const FailedTask& task) {
    if (!worst || client_exit_code(task.job) > client_exit_code(worst->job)) worst = &task;
    return true;
  });
  return worst;
}

std::uint32_t client_exit_code(const model::Job& job) {
  return (job.exit_code & 0x7f) != 0 ? 1 : job.exit_code >> 8 & 0xff;
}

std::vector<std::uint32_t> tasks_with_result(const ClusterState& state, JobId array, TaskResult result) {
  std::vector<std::uint32_t> found;
  const std::uint64_t begin = results_key(array, result, 0);
  state.task_results.for_each_from(begin, [&](std::uint64_t key, const auto& entry) {
    if (key > (begin | kEntryMask)) return false;
    const auto first = static_cast<std::uint32_t>(key & kEntryMask) * kTasksPerEntry;
    for (std::uint64_t left = entry->tasks; left != 0; left &= left - 1)
      found.push_back(first + static_cast<std::uint32_t>(std::countr_zero(left)));
    return true;
  });
  return found;
}

std::optional<TaskResult> result_of_task(const ClusterState& state, JobId array, std::uint32_t task) {
  for (const TaskResult result : {TaskResult::succeeded, TaskResult::failed, TaskResult::cancelled_in_bulk})
    if (const TaskResults* entry = state.task_results.find(results_key(array, result, task));
        entry && entry->tasks & task_bit(task))
      return result;
  return std::nullopt;
}

bool has_failed_task(const ClusterState& state, JobId array) {
  bool found = false;
  state.task_results.for_each_from(results_key(array, TaskResult::failed, 0), [&](std::uint64_t key, const auto&) {
    found = key >> 32 == array.v;
    return false;
  });
  return found;
}

std::vector<std::uint32_t> purged_among(const ClusterState& state, JobId array, const model::TaskSet& tasks) {
  std::vector<std::uint32_t> found;
  for (const TaskResult result : {TaskResult::succeeded, TaskResult::failed})
    for (const std::uint32_t task : tasks_with_result(state, array, result))
      if (tasks.contains(task)) found.push_back(task);
  return found;
}

}  // namespace flurm::state
