// state/commands/rerun.cpp — flurm rerun: failed jobs run again, and the jobs that waited for them wait again.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "fmt/format.h"
#include "recovery/retry.hpp"
#include "state/accounting/accounting.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/jobs/mail.hpp"
#include "state/jobs/partition_list.hpp"
#include "state/jobs/pending_rules.hpp"
#include "state/jobs/purged_tasks.hpp"
#include "state/jobs/queue_room.hpp"
#include "state/jobs/replacement.hpp"
#include "state/jobs/requeue_ended.hpp"
#include "state/reservations/reservations.hpp"

namespace flurm::state {
namespace {

class Rerun {
 public:
  Rerun(ClusterState& state, const RerunJobs& command) : state_(state), command_(command) {}

  /// Returns the other jobs that wait again. After an error, the caller must roll the state back.
  Result<std::vector<JobId>> run() && {
    if (command_.replaced) FLURM_TRY_VOID(replace(*command_.replaced));
    for (const RerunJobs::Group& group : command_.groups) FLURM_TRY_VOID(rerun(group));
    for (const JobId id : command_.dependents) FLURM_TRY_VOID(revive(id));
    std::ranges::copy(revive_dependencies(state_, requeued_, Revive::also_fulfilled), std::back_inserter(waiting_));
    return std::move(waiting_);
  }

 private:
  using Dependencies = std::vector<model::Dependency>;

  std::unexpected<Error> changed() const {
    return fail(Errc::outdated, "job {} has changed in the meantime; try again", command_.job.v);
  }

  /// Its failed dependencies are tested again. None if it still could never start.
  std::optional<Dependencies> renewed_dependencies(const model::Job& job) const {
    using enum model::Dependency::State;
    Dependencies all = job.dependencies;
    std::size_t impossible = 0;
    for (model::Dependency& each : all) {
      if (command_.replaced && each.job == command_.replaced->job) each.job = command_.job;
      // A job of which nothing is known counts as a success, which must not replace the failure that was seen.
      const bool is_final = each.state == failed && !state_.first_of_array(each.job);
      if (is_final || (each.state != fulfilled && test_dependency(state_, job, each) == failed)) {
        ++impossible;
        each.state = failed;
      } else if (each.state == failed) {
        each.state = unfulfilled;
      }
    }
    const bool is_hopeless = impossible != 0 && (!all.front().or_next || impossible == all.size());
    return is_hopeless ? std::nullopt : std::optional(std::move(all));
  }

  /// What a submission of `count` such jobs would have to pass.
  Result<ChargedTo> admit(const model::Job& job, std::uint32_t count) const {
    const auto rejected = [&](const Error& error) {
      return fail(Errc::disabled, "job {} cannot run again: {}{}{}", model::job_label(job), errc_text(error.code),
                  error.text.empty() ? "" : ": ", error.text);
    };
    model::JobRequest request = *job.request;
    const std::string partitions = listed_partitions(job);
    if (const Errc code = may_use(state_, request.reservation, request, partitions); code != Errc::success)
      return rejected({code, ""});
    const bool was_moved = state_.budgets && state_.budgets->moves_to(job.qos, *state_.books, job.assoc, state_.now);
    const auto charged_to = find_charged_to(state_, request, partitions, job.qos_by_operator || was_moved);
    if (!charged_to) return rejected(charged_to.error());
    std::uint32_t time_limit = job.time_limit;
    const auto within =
        within_submit_limits(state_, request, *charged_to, partitions, count, job.buffer.get(), time_limit);
    if (!within) return rejected(within.error());
    return *charged_to;
  }

  /// `job` is finished. It is a record of the state, or a purged task.
  Result<JobId> restart(model::Job job, bool is_purged, const ChargedTo& charged_to, Dependencies dependencies) {
    const auto renew = [&](model::Job& pending) {
      pending.recovery.reset();
      pending.launch_failures = 0;
      pending.assoc = charged_to.assoc;
      pending.qos = charged_to.qos;
      pending.dependencies = std::move(dependencies);
      if (pending.request->open_mode != 0) return;
      auto request = std::make_shared<model::JobRequest>(*pending.request);
      recovery::keep_earlier_output(*request);
      pending.request = std::move(request);
    };
    if (is_purged) {
      if (!check_room_for_tasks(state_, job.request->user_id, 1))
        return fail(Errc::disabled, "too many array tasks wait with a record of their own; select fewer");
      // With its old ID, the attempts and accounting show one job.
      if (job.id.v == 0 || state_.first_of_array(job.id)) job.id = new_job_id(state_);
      if (job.id.v == 0) return fail(Errc::disabled, "all job IDs are in use");
      forget_result(state_, job.array->array_job, job.array->task);
      mail_requeue(state_, job);
      restart_ended(state_, job, Restart::at_once);
      renew(job);
      put_job(state_, job);
      state_.dependencies_stale = true;
    } else {
      requeue_ended(state_, job.id, true, Restart::at_once);
      edit_job(state_, job.id, renew);
    }
    if (misses_deadline(state_, *state_.job(job.id), state_.now))
      return fail(Errc::disabled, "job {} cannot finish before its deadline any more", model::job_label(job));
    requeued_.insert(job.array ? job.array->array_job : job.id);
    return job.id;
  }

  Result<void> rerun(const RerunJobs::Group& group) {
    std::vector<std::pair<model::Job, bool>> jobs;  // and whether it is purged
    std::uint32_t count = 0;
    for (const JobId id : group.jobs) {
      const model::Job* job = state_.job(id);
      if (!job || !job->state.finished()) return changed();
      jobs.emplace_back(*job, false);
      count += job->pending_count();
    }
    for (const std::uint32_t task : task_numbers(group.tasks)) {
      const model::Job* record = state_.array_task(command_.job, task);
      auto job = record ? std::optional(*record) : purged_task(state_, command_.job, task);
      if (!job || job->array->task != task || !progress_of(*job).finished || progress_of(*job).good) return changed();
      jobs.emplace_back(std::move(*job), record == nullptr);
      ++count;
    }
    if (jobs.empty()) return {};
    FLURM_TRY(const ChargedTo charged_to, admit(jobs.front().first, count));
    UpdateJobs update = group.update;
    update.targets.clear();
    for (auto& [job, is_purged] : jobs) {
      auto dependencies = renewed_dependencies(job);
      if (!dependencies)
        return fail(Errc::disabled, "the dependency of job {} can never be satisfied; rerun the job that it waited for",
                    model::job_label(job));
      FLURM_TRY(const JobId id, restart(std::move(job), is_purged, charged_to, std::move(*dependencies)));
      update.targets.push_back({.job = id});
    }
    if (const Errc code = apply_to(state_, update).code; code != Errc::success)
      return fail(Errc::disabled, "the new request was rejected: {}", errc_text(code));
    return {};
  }

  /// A job that has changed, or that would be cancelled again, stays as it is.
  Result<void> revive(JobId dependent) {
    std::vector<std::pair<model::Job, Dependencies>> components;
    for (const JobId id : components_of(state_, dependent)) {
      const model::Job* job = state_.job(id);
      auto dependencies = job && was_cancelled_for_dependency(*job) ? renewed_dependencies(*job) : std::nullopt;
      if (!dependencies) return {};
      components.emplace_back(*job, std::move(*dependencies));
    }
    for (auto& [job, dependencies] : components) {
      FLURM_TRY(const ChargedTo charged_to, admit(job, job.pending_count()));
      FLURM_TRY(const JobId id, restart(std::move(job), false, charged_to, std::move(dependencies)));
      waiting_.push_back(id);
    }
    return {};
  }

  /// The new array has only the tasks that run again. With the results of the others, its scripts see the size of the
  /// old array, and a dependency on it is satisfied only if all tasks have succeeded.
  void inherit_tasks(const RerunJobs::Replaced& old) {
    std::vector<std::uint32_t> all = task_numbers(*state_.job(command_.job));
    for (const model::TaskSet* others : {&old.succeeded, &old.failed})
      std::ranges::copy(task_numbers(*others), std::back_inserter(all));
    const model::TaskSet tasks = task_set_of(std::move(all));
    edit_job(state_, command_.job, [&](model::Job& job) {
      job.array->task_count = tasks.count();
      job.array->task_min = tasks.first();
      job.array->task_max = tasks.last();
      job.array->task_step = tasks.ranges().size() == 1 ? tasks.ranges().front().step : 1;
      job.array->tasks_ended = old.succeeded.count() + old.failed.count();
      job.array->worst_status = old.failed.empty() ? 0 : model::kExitedWithOne;
    });
    note_results(state_, command_.job, old.succeeded, TaskResult::succeeded);
    note_results(state_, command_.job, old.failed, TaskResult::failed);
    for (const FailedTask& each : old.failures) keep_failed_task(state_, command_.job, each);
  }

  Result<void> replace(const RerunJobs::Replaced& old) {
    const model::Job* job = state_.job(command_.job);
    if (!job || !job->state.pending() || job->priority != 0 || state_.first_of_array(old.job)) return changed();
    if (queued_replacement(state_, old.job, job->request->user_id)) return changed();
    const UpdateJobs release{.targets = {{.job = command_.job}}, .uid = job->request->user_id, .priority = kInfinite32};
    if (job->array) inherit_tasks(old);
    edit_job(state_, command_.job, [&](model::Job& added) {
      auto request = std::make_shared<model::JobRequest>(*added.request);
      request->system_comment = with_replaced_job(request->system_comment.str(), old.job);
      added.request = std::move(request);
    });
    PersistentMap(state_.dependent).for_each([&](std::uint64_t, const auto& before) {
      if (std::ranges::count(before->dependencies, old.job, &model::Dependency::job) == 0) return true;
      edit_job(state_, before->id, [&](model::Job& waiter) {
        for (model::Dependency& each : waiter.dependencies) {
          if (each.job != old.job) continue;
          each.job = command_.job;
          each.state = model::Dependency::State::unfulfilled;
        }
      });
      waiting_.push_back(before->id);
      return true;
    });
    state_.dependencies_stale = true;
    // A hold that the user may not release is the site's, and stays.
    const Errc code = apply_to(state_, release).code;
    return code == Errc::success || code == Errc::access_denied ? Result<void>() : fail(code);
  }

  ClusterState& state_;
  const RerunJobs& command_;
  std::set<JobId> requeued_;
  std::vector<JobId> waiting_;
};

}  // namespace

Reply apply_to(ClusterState& state, const RerunJobs& command) {
  if (state.drain.on && !command.replaced) return {.code = Errc::submissions_disabled, .text = state.drain.text()};
  const ClusterState before = state;
  const Result<std::vector<JobId>> waiting = Rerun(state, command).run();
  if (!waiting) {
    roll_back(state, before);
    return {.code = waiting.error().code, .text = waiting.error().text};
  }
  Reply reply{.job = command.job};
  for (const JobId id : *waiting) reply.results.push_back({.job = id});
  return reply;
}

}  // namespace flurm::state
