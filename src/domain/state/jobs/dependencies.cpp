// state/jobs/dependencies.cpp — when a job's dependencies are fulfilled, or can never be.
// Source: slurm 22.05 src/slurmctld/job_scheduler.c test_job_dependency(), _scan_depend().
#include <algorithm>
#include <unordered_set>

#include "model/client_rules.hpp"
#include "model/job_size.hpp"
#include "state/edit.hpp"
#include "state/cluster/federation.hpp"
#include "state/jobs/last_attempt.hpp"
#include "state/jobs/mail.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

using model::Dependency;
using model::Job;
using model::JobBase;
using Due = DependencyWatch::Due;

/// A job of the same user and name that has begun and is not over, or has waited longer; null when there is none.
const Job* ahead_of_singleton(const ClusterState& state, const Job& self) {
  const auto is_ahead = [&](const Job& other) {
    if (other.id == self.id || other.state.finished() ||
        (other.state.pending() && !other.runs_elsewhere() && other.id > self.id))
      return false;
    if (self.array && other.array && self.array->array_job == other.array->array_job) return false;
    if (state.follows(Rule::has_het_singletons) && self.het && other.het && self.het->leader() == other.het->leader())
      return false;
    return other.request->user_id == self.request->user_id && other.request->name == self.request->name;
  };
  const auto known = state.dependency_watch.namesake(self, [&](JobId other) { return is_ahead(*state.job(other)); });
  if (known) return state.job(*known);
  const Job* found = nullptr;
  const auto look = [&](std::uint64_t, const auto& other) {
    if (is_ahead(*other)) found = other.get();
    return !found;
  };
  if (state.active.for_each(look)) state.pending.for_each(look);
  return found;
}

/// Of one job or task; null also for a whole array of which the first record is forgotten.
const Job* record_of(const ClusterState& state, const Dependency& dependency) {
  return dependency.task == kNoVal32 || dependency.task == kInfinite32
             ? state.job(dependency.job)
             : state.array_task(dependency.job, dependency.task);
}

bool depends_on_result(const Dependency& dependency) {
  using enum Dependency::Type;
  return dependency.type == after_ok || dependency.type == after_not_ok || dependency.type == after_correspond;
}

/// How a purged job ended, from its last attempt. That of an array's last task says nothing about the array.
Progress progress_of_purged(const ClusterState& state, const Dependency& dependency) {
  if (!state.follows(Rule::knows_purged_results) || dependency.task != kNoVal32) return {};
  const std::vector<const model::Attempt*> attempts = state.attempts.of_job(dependency.job);
  if (attempts.empty() || attempts.back()->array_job == dependency.job) return {};
  const bool is_good = attempts.back()->outcome == model::Outcome::success && !is_superseded(*attempts.back());
  return {.known = true, .ended = true, .finished = true, .good = is_good};
}

Progress progress_of_target(const ClusterState& state, const Dependency& dependency) {
  if (dependency.task == kInfinite32) return progress_of_array(state, dependency.job);
  if (dependency.task != kNoVal32) return progress_of_task(state, dependency.job, dependency.task);
  if (const Job* job = state.job(dependency.job)) return progress_of(*job);
  return depends_on_result(dependency) ? progress_of_purged(state, dependency) : Progress{};
}

Dependency::State test(const ClusterState& state, const Job& self, const Dependency& dependency) {
  using State = Dependency::State;
  if (awaits_sibling(state, self, dependency)) return State::unfulfilled;
  if (dependency.type == Dependency::Type::singleton)
    return ahead_of_singleton(state, self) ? State::unfulfilled : State::fulfilled;
  if (is_slurms(state, dependency.job)) return State::unfulfilled;  // until SettleDependencies
  const Job* job = record_of(state, dependency);
  Progress is = progress_of_target(state, dependency);
  if (!is.known) return State::fulfilled;  // forgotten, or never was
  const auto has_flag = [&](std::uint32_t flag) {
    return state.follows(Rule::depends_on_state_flags) && dependency.task != kInfinite32 && job && job->state.has(flag);
  };
  switch (dependency.type) {
    case Dependency::Type::after:
      if (is.pending || has_flag(model::job_flag::configuring)) return State::unfulfilled;
      if (!dependency.after_minutes || !job) return State::fulfilled;
      return job->start_time && state.now - job->start_time >= std::int64_t{dependency.after_minutes} * 60
                 ? State::fulfilled
                 : State::unfulfilled;
    case Dependency::Type::expand:
      if (is.finished) return State::failed;
      return !is.pending && job && job->end_time > state.now ? State::fulfilled : State::unfulfilled;
    case Dependency::Type::after_burst_buffer:
      if (!is.staged_out) return State::unfulfilled;
      [[fallthrough]];
    case Dependency::Type::after_any:
      return is.finished ? State::fulfilled : State::unfulfilled;
    case Dependency::Type::after_not_ok:
      if (has_flag(model::job_flag::special_exit)) return State::fulfilled;
      return !is.finished ? State::unfulfilled : is.good ? State::failed : State::fulfilled;
    case Dependency::Type::after_correspond:
      if (self.array && self.array->task != kNoVal32)
        if (const Progress other = progress_of_task(state, dependency.job, self.array->task); other.known) is = other;
      [[fallthrough]];
    case Dependency::Type::after_ok:
      return !is.finished ? State::unfulfilled : is.good ? State::fulfilled : State::failed;
    default:
      return State::fulfilled;
  }
}

/// Of ClusterState::tasks_among(), in its order, at least those that have ended since the last test.
std::vector<const Job*> newly_ended(const ClusterState& state, const Due& due, JobId array, const model::TaskSet& tasks) {
  if (due.all) return state.tasks_among(array, tasks);
  std::vector<const Job*> some;
  const auto add = [&](const Job* job) {
    if (job && job->array && tasks.contains(job->array->task)) some.push_back(job);
  };
  add(state.job(array));
  for (const auto& [of, task] : due.ended)
    if (of == array) add(state.array_task(array, task));
  return some;
}

/// The same for tasks that have been purged.
std::vector<std::uint32_t> newly_purged(const ClusterState& state, const Due& due, JobId array,
                                        const model::TaskSet& tasks) {
  if (due.all) return purged_among(state, array, tasks);
  std::vector<std::uint32_t> some;
  for (const auto& [of, task] : due.ended)
    if (of == array && result_of_task(state, array, task)) some.push_back(task);
  return some;
}

/// A task of an array starts when the same task of the other array is over, so its record has to be split off.
void split_corresponding(ClusterState& state, Due& due) {
  const JobId id = due.job;
  const Job* job = state.job(id);
  if (!job->array || job->array->task != kNoVal32) return;
  std::vector<std::uint32_t> ready;
  for (const Dependency& dependency : job->dependencies) {
    if (dependency.type != Dependency::Type::after_correspond || !due.concerns(dependency)) continue;
    for (const Job* other : newly_ended(state, due, dependency.job, job->array->pending))
      if (other->state.finished()) ready.push_back(other->array->task);
    std::ranges::copy(newly_purged(state, due, dependency.job, job->array->pending), std::back_inserter(ready));
  }
  if (state.follows(Rule::keeps_task_results)) std::ranges::sort(ready);  // the tasks' job IDs must not depend on purges
  for (std::uint32_t task : ready)
    if (state.job(id)->array->pending.contains(task)) split_task(state, id, task);
  if (!ready.empty()) state.dependencies_stale = true;  // the new records are tested in another pass
  due.all |= state.job(id)->array->task != kNoVal32;    // the last task keeps the record
}

/// --kill-on-invalid-dep, or DependencyParameters=kill_invalid_depend for a job that does not say.
bool dies_of_dependency(const ClusterState& state, const Job& job) {
  if (job.request->bitflags & model::job_bit::kill_invalid_dependency) return true;
  if (job.request->bitflags & model::job_bit::no_kill_invalid_dependency) return false;
  return state.settings.kill_invalid_dependency;
}

/// A job that expands another one has as long as that has, and shares its nodes as that does.
void take_after(const ClusterState& state, const Job& expanded, Job& job) {
  job.time_limit = static_cast<std::uint32_t>((expanded.end_time - state.now) / 60);
  job.time_limit_implied = false;
  if (job.request->shared == expanded.request->shared) return;
  auto request = std::make_shared<model::JobRequest>(*job.request);
  request->shared = expanded.request->shared;
  job.request = std::move(request);
}

/// Tells the watch what may give another result than the test that was just made.
void watch(ClusterState& state, const Job& job, const Dependency& dependency) {
  DependencyWatch& watch = state.dependency_watch;
  const bool corresponds = dependency.type == Dependency::Type::after_correspond && job.array;
  // Tasks are split off for those of the other array also when the dependency has failed.
  if (corresponds && job.array->task == kNoVal32) watch.waits_for(job.id, dependency.job, DependencyWatch::kAnyEnd);
  if (dependency.state != Dependency::State::unfulfilled || awaits_sibling(state, job, dependency)) return;
  if (dependency.type == Dependency::Type::singleton)
    return watch.waits_for(job.id, ahead_of_singleton(state, job)->id, kNoVal32);
  if (dependency.type == Dependency::Type::expand) return watch.make_due(job.id);  // the other's time limit decides, too
  watch.waits_for(job.id, dependency.job, dependency.task);
  if (corresponds && job.array->task != kNoVal32) watch.waits_for(job.id, dependency.job, job.array->task);
  const Job* other = dependency.after_minutes ? record_of(state, dependency) : nullptr;
  if (!other || !other->start_time) return;
  const TimeS time = other->start_time + std::int64_t{dependency.after_minutes} * 60;
  if (time > state.now) watch.waits_until(job.id, time);
}

void refresh(ClusterState& state, Due due) {
  split_corresponding(state, due);
  const JobId id = due.job;
  const Job& job = *state.job(id);
  bool any_done = false, any_failed = false, any_open = false, any_is_enough = false, changed = false;
  auto dependencies = job.dependencies;
  const Job* expanded = nullptr;
  for (Dependency& dependency : dependencies) {
    const bool is_due = due.concerns(dependency);
    if (is_due && dependency.state == Dependency::State::unfulfilled) {
      if (dependency.type == Dependency::Type::singleton) state.dependency_watch.learn_names(state.jobs);
      dependency.state = test(state, job, dependency);
      changed |= dependency.state != Dependency::State::unfulfilled;
      if (dependency.type == Dependency::Type::expand && dependency.state == Dependency::State::fulfilled)
        expanded = record_of(state, dependency);
    }
    if (is_due) watch(state, job, dependency);
    any_is_enough |= dependency.or_next;
    any_done |= dependency.state == Dependency::State::fulfilled;
    any_failed |= dependency.state == Dependency::State::failed;
    any_open |= dependency.state == Dependency::State::unfulfilled;
  }
  const bool fulfilled = any_is_enough ? any_done : !any_open && !any_failed;
  const bool never = !fulfilled && (any_is_enough ? !any_open : any_failed);
  const auto has_failed = [](const Dependency& each) { return each.state == Dependency::State::failed; };
  if (never && changed && (any_is_enough || std::ranges::none_of(job.dependencies, has_failed)))
    mail_invalid_dependency(state, job);
  if (never && dies_of_dependency(state, job)) {
    edit_job(state, id, [&](Job& j) { j.dependencies = std::move(dependencies); });
    return end_pending(state, id, JobBase::cancelled, model::JobReason::dependency_never_satisfied);
  }
  const auto reason = fulfilled  ? model::JobReason::none
                      : never    ? model::JobReason::dependency_never_satisfied
                                 : model::JobReason::dependency;
  const bool held = job.priority == 0;
  if (!changed && !fulfilled && (held || job.reason == reason)) return;
  edit_job(state, id, [&](Job& j) {
    if (expanded) take_after(state, *expanded, j);
    j.dependencies = fulfilled ? std::vector<Dependency>{} : std::move(dependencies);
    if (!held) j.reason = reason;
    if (fulfilled && !held && !j.eligible_time) j.eligible_time = std::max(state.now, j.request->begin_time);
  });
}

/// `from` waits for `self`, directly or through others. A loop, not a recursion: chains can be as long as the queue.
bool reaches(const ClusterState& state, JobId from, JobId self, std::unordered_set<std::uint32_t>& seen) {
  std::vector<JobId> open;
  if (seen.insert(from.v).second) open.push_back(from);
  while (!open.empty()) {
    const JobId id = open.back();
    open.pop_back();
    if (id == self) return true;
    const Job* job = state.pending.find(id.v);
    if (!job) continue;
    for (const Dependency& dependency : job->dependencies)
      if (dependency.type != Dependency::Type::singleton && seen.insert(dependency.job.v).second)
        open.push_back(dependency.job);
  }
  return false;
}

}  // namespace

Dependency::State test_dependency(const ClusterState& both, const Job& job, Dependency dependency) {
  std::vector<Dependency> bound{dependency};
  bind_dependencies(both, bound);
  return test(both, job, bound.front());
}

void refresh_dependencies(ClusterState& state) {
  if (state.migration.phase == Migration::Phase::adopting) return;  // an array may be there in part
  DependencyWatch& watch = state.dependency_watch;
  if (state.migration.beside_slurm()) watch.forget();  // whose a number is may change without a word
  watch.begin(state.dependent, state.settings.kill_invalid_dependency, state.now);
  // Every release tests in this order: by number, and tasks that are split off meanwhile in the next round.
  const PersistentMap<Job> waiting = state.dependent;
  JobId id;
  while (auto due = watch.take_due(id)) {
    id = due->job;
    if (waiting.find(id.v) && state.pending.find(id.v))
      refresh(state, std::move(*due));
    else if (state.dependent.find(id.v))
      watch.make_due(id);
  }
}

void refresh_dependencies_of(ClusterState& state, JobId id) { refresh(state, {.job = id, .all = true}); }

void bind_dependencies(const ClusterState& state, std::vector<Dependency>& dependencies) {
  for (Dependency& dependency : dependencies) {
    if (dependency.type == Dependency::Type::singleton) continue;
    const Job* job = state.job(dependency.job);
    if (dependency.task == kNoVal32 && !job && state.first_of_array(dependency.job)) {
      dependency.task = kInfinite32;  // the record with the array's own number is forgotten already
    } else if (dependency.task == kNoVal32 && job && job->array) {
      if (job->array->array_job == dependency.job) {
        dependency.task = kInfinite32;
      } else {  // the record number of one task
        dependency.job = job->array->array_job;
        dependency.task = job->array->task;
      }
    }
  }
}

Result<void> check_targets_known(const ClusterState& state, const model::JobRequest& request,
                                 const std::vector<Dependency>& dependencies) {
  const bool needs_record =
      state.follows(Rule::keeps_task_results) && model::follows(request, model::ClientRule::dependency_must_exist);
  for (const Dependency& each : dependencies) {
    if (!depends_on_result(each)) continue;
    if (is_slurms(state, each.job) || state.federation.sibling(model::origin_of(each.job))) continue;
    if (state.follows(Rule::knows_purged_results) && !progress_of_target(state, each).known) return fail(Errc::dependency);
    // A task may have been purged long before MinJobAge, and its result is known by now.
    if (each.task < kNoVal32 && state.follows(Rule::counts_arrays_once)) continue;
    if (needs_record && each.type != Dependency::Type::after_correspond &&
        !(each.task == kInfinite32 ? state.first_of_array(each.job) : record_of(state, each)))
      return fail(Errc::dependency);
  }
  return {};
}

Errc circle_of(const ClusterState& state, JobId self, const std::vector<Dependency>& dependencies) {
  std::unordered_set<std::uint32_t> seen;
  for (const Dependency& dependency : dependencies) {
    if (dependency.type == Dependency::Type::singleton) continue;
    if (dependency.job == self) return Errc::dependency;
    if (reaches(state, dependency.job, self, seen)) return Errc::circular_dependency;
  }
  return Errc::success;
}

Result<void> check_expansion(const ClusterState& state, const std::vector<Dependency>& dependencies,
                             std::string_view partitions, std::uint32_t qos) {
  bool any = false;
  for (const Dependency& dependency : dependencies) {
    if (dependency.type != Dependency::Type::expand) continue;
    const Job* job = record_of(state, dependency);
    if (any || !job || !job->state.running() || job->qos != qos ||
        job->partition != partitions.substr(0, partitions.find(',')))
      return fail(Errc::dependency, "job {} cannot be expanded", dependency.job.v);
    any = true;
  }
  return {};
}

}  // namespace flurm::state
