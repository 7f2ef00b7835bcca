// state/jobs/job_purge.cpp — see job_purge.hpp.
#include "state/jobs/job_purge.hpp"

#include <algorithm>
#include <memory>
#include <unordered_set>
#include <utility>
#include <vector>

#include "state/edit.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

using JobIds = std::unordered_set<std::uint32_t>;

bool is_old(const ClusterState& state, const model::Job& job) {
  return job.state.finished() && job.staged_out() && state.now - job.end_time >= state.settings.min_job_age_s;
}

/// Whether `id` is that of an array with other records than its own.
bool has_other_tasks(const ClusterState& state, JobId id) {
  bool found = false;
  state.array_tasks.for_each_from(std::uint64_t{id.v} << 32, [&](std::uint64_t key, const auto& task) {
    if (key >> 32 != id.v) return false;
    found = *task != id;
    return !found;
  });
  return found;
}

bool awaits_other_job(const model::Dependency& each) {
  return each.state == model::Dependency::State::unfulfilled && each.type != model::Dependency::Type::singleton;
}

void add_awaited_jobs(const model::Job& job, std::vector<JobId>& ids) {
  for (const model::Dependency& each : job.dependencies)
    if (awaits_other_job(each)) ids.push_back(each.job);
}

/// What stays can be requeued too, so its own dependencies count as well.
JobIds jobs_kept_for_requeues(const ClusterState& state) {
  std::vector<JobId> open;
  state.timed.for_each([&](std::uint64_t, const auto& job) {
    if (may_outlive_awaited_jobs(*job) && (!is_old(state, *job) || has_other_tasks(state, job->id)))
      add_awaited_jobs(*job, open);
    return true;
  });
  JobIds kept;
  while (!open.empty()) {
    const model::Job* job = state.job(open.back());
    open.pop_back();
    if (job && kept.insert(job->id.v).second && job->state.ended()) add_awaited_jobs(*job, open);
  }
  return kept;
}

/// All components or none, so that no other job gets an ID that a component still names. Adds to `due` the jobs that
/// may have stayed for this one. Source: slurm 26.05 src/slurmctld/job_mgr.c _purge_complete_het_job().
void purge_if_old(ClusterState& state, JobId id, const JobIds& kept, std::vector<JobId>& due) {
  const model::Job* job = state.job(id);
  if (!job || (job->array && (job->array->array_job != id || has_other_tasks(state, id)))) return;
  const std::vector<JobId> records =
      state.follows(Rule::purges_components_together) ? components_of(state, id) : std::vector{id};
  const auto may_go = [&](JobId each) { return is_old(state, *state.job(each)) && !kept.contains(each.v); };
  if (!std::ranges::all_of(records, may_go)) return;
  for (const JobId each : records) {
    const auto record = state.jobs.get(each.v);
    if (state.follows(Rule::keeps_awaited_jobs)) add_awaited_jobs(*record, due);
    forget(state, *record);
  }
}

}  // namespace

bool may_outlive_awaited_jobs(const model::Job& job) {
  return job.state.ended() && job.array && job.array->array_job == job.id &&
         std::ranges::any_of(job.dependencies, awaits_other_job);
}

void purge_old_jobs(ClusterState& state) {
  const std::int64_t age_s = state.settings.min_job_age_s;
  if (age_s == 0) return;  // keep them all
  std::vector<std::uint64_t> old;
  state.finished.for_each([&](std::uint64_t order, const auto& finished) {
    if (state.now - finished->end_time < age_s) return false;
    old.push_back(order);
    return true;
  });
  std::vector<JobId> due;
  for (const std::uint64_t order : old) {
    const Finished finished = *state.finished.find(order);
    state.finished.erase(order);
    const auto job = state.jobs.get(finished.job.v);
    // A job with a burst buffer joins the queue again when that is gone.
    if (!job || !is_old(state, *job)) continue;
    if (state.follows(Rule::keeps_real_end_times) ? job->end_time > finished.end_time
                                                  : job->end_time != finished.end_time)
      continue;  // it has run again
    due.push_back(job->array ? job->array->array_job : job->id);
    if (due.back() != job->id) forget(state, *job);
  }
  if (due.empty()) return;
  const JobIds kept = state.follows(Rule::keeps_awaited_jobs) ? jobs_kept_for_requeues(state) : JobIds();
  for (std::size_t i = 0; i < due.size(); ++i) purge_if_old(state, due[i], kept, due);
}

bool has_surplus_tasks(const ClusterState& state) {
  return state.follows(Rule::counts_arrays_once) && state.task_records.finished > state.settings.max_job_count;
}

void purge_surplus_tasks(ClusterState& state) {
  if (!has_surplus_tasks(state)) return;
  // A tenth more goes, so that the walk past the other finished jobs is paid for by the tasks that it purges.
  const std::uint64_t kept = state.settings.max_job_count - (state.settings.max_job_count / 10);
  const std::uint64_t share = kept / std::max<std::size_t>(state.array_counts.size(), 1);
  PersistentMap(state.finished).for_each([&](std::uint64_t order, const auto& finished) {
    const auto job = state.jobs.get(finished->job.v);
    if (!job || !job->array || job->array->array_job == job->id) return true;
    if (!job->state.finished() || !job->staged_out() || job->end_time > finished->end_time) return true;
    const JobId array = job->array->array_job;
    const bool is_one_task = job->array->task != kNoVal32;
    if (is_one_task && std::cmp_less_equal(state.array_counts.find(array.v)->finished, share)) return true;
    forget(state, *job);
    // The array's own record may have stayed for this task, and is looked at when the entry is old.
    if (state.array_counts.find(array.v) || state.settings.min_job_age_s == 0) {
      state.finished.erase(order);
    } else {
      state.finished.set(order, std::make_shared<const Finished>(Finished{array, finished->end_time}));
    }
    return state.task_records.finished > kept;
  });
}

void release_awaited_jobs(ClusterState& state, const model::Job& ended) {
  if (!state.follows(Rule::keeps_awaited_jobs) || state.settings.min_job_age_s == 0) return;
  std::vector<JobId> awaited;
  add_awaited_jobs(ended, awaited);
  for (const JobId id : awaited)
    if (const model::Job* job = state.job(id); job && is_old(state, *job))
      state.finished.set(state.next_finished++, std::make_shared<const Finished>(Finished{id, job->end_time}));
}

}  // namespace flurm::state
