// state/jobs/array_progress.cpp — see array_progress.hpp.
#include "state/jobs/array_progress.hpp"

#include <algorithm>
#include <memory>

#include "state/cluster_state.hpp"

namespace flurm::state {
namespace {

void add(ArrayCounts& counts, const model::Job& job, std::int32_t times) {
  const Progress is = progress_of(job);
  counts.records += times;
  counts.pending += is.pending ? times : 0;
  counts.ended += is.ended ? times : 0;
  counts.finished += is.finished ? times : 0;
  counts.good += is.good ? times : 0;
  counts.staged_out += is.staged_out ? times : 0;
}

ArrayCounts counts_of(const ClusterState& state, JobId array) {
  const ArrayCounts* counts = state.array_counts.find(array.v);
  return counts ? *counts : ArrayCounts{};
}

bool is_counted(const model::Job* job) {
  return job && job->array && job->array->task != kNoVal32 && job->array->array_job != job->id;
}

TaskRecords task_records_of(const model::Job* job) {
  if (!job || !job->array) return {};
  TaskRecords records;
  const bool is_own = job->array->array_job == job->id;
  records.all = is_own ? 0 : 1;
  records.finished = !is_own && job->state.finished() ? 1 : 0;
  if (!job->state.pending()) return records;
  records.unstarted = job->pending_count() - 1;
  records.waiting = records.all + (has_corresponding_tasks(job->dependencies) ? records.unstarted : 0);
  return records;
}

void count_task_records(ClusterState& state, const model::Job* old, const model::Job* job) {
  const TaskRecords removed = task_records_of(old), added = task_records_of(job);
  for (const auto kind : {&TaskRecords::all, &TaskRecords::finished, &TaskRecords::waiting, &TaskRecords::unstarted})
    state.task_records.*kind += added.*kind - removed.*kind;
  if (added.waiting == removed.waiting && added.unstarted == removed.unstarted) return;
  const std::uint32_t uid = (job ? job : old)->request->user_id;
  const TaskRecords* known = state.task_records_by_user.find(uid);
  TaskRecords own = known ? *known : TaskRecords();
  for (const auto kind : {&TaskRecords::waiting, &TaskRecords::unstarted}) own.*kind += added.*kind - removed.*kind;
  if (own == TaskRecords()) {
    state.task_records_by_user.erase(uid);
  } else {
    state.task_records_by_user.set(uid, std::make_shared<const TaskRecords>(own));
  }
}

}  // namespace

bool has_corresponding_tasks(const std::vector<model::Dependency>& dependencies) {
  return std::ranges::count(dependencies, model::Dependency::Type::after_correspond, &model::Dependency::type) != 0;
}

Progress progress_of(const model::Job& job) {
  return {.known = true,
          .pending = job.state.pending() && !job.runs_elsewhere(),
          .ended = job.state.ended(),
          .finished = job.state.finished(),
          .good = job.state.finished() && job.state.base == model::JobBase::complete,
          .staged_out = job.staged_out()};
}

Progress progress_of_array(const ClusterState& state, JobId id) {
  ArrayCounts all = counts_of(state, id);
  if (const model::Job* own = state.job(id)) add(all, *own, 1);
  return {.known = all.records != 0,
          .pending = all.pending != 0,
          .ended = all.ended == all.records,
          .finished = all.finished == all.records,
          .good = all.good == all.records && !has_failed_task(state, id),
          .staged_out = all.staged_out == all.records};
}

Progress progress_of_task(const ClusterState& state, JobId array, std::uint32_t task) {
  if (const model::Job* job = state.array_task(array, task)) return progress_of(*job);
  const std::optional<TaskResult> result = result_of_task(state, array, task);
  return {.known = result.has_value(), .good = result.value_or(TaskResult::succeeded) == TaskResult::succeeded};
}

void count_in_array(ClusterState& state, const model::Job* old, const model::Job* job) {
  count_task_records(state, old, job);
  const bool was = is_counted(old), is = is_counted(job);
  if (was == is && (!is || progress_of(*old) == progress_of(*job))) return;
  const JobId array = (is ? job : old)->array->array_job;
  const Progress before = progress_of_array(state, array);
  ArrayCounts counts = counts_of(state, array);
  if (was) add(counts, *old, -1);
  if (is) add(counts, *job, 1);
  if (counts.records == 0) {
    state.array_counts.erase(array.v);
  } else {
    state.array_counts.set(array.v, std::make_shared<const ArrayCounts>(counts));
  }
  if (progress_of_array(state, array) != before) state.dependency_watch.array_progressed(array);
}

}  // namespace flurm::state
