// state/commands/tick.cpp — what happens because time has passed.
#include <algorithm>
#include <vector>

#include "state/accrual.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/gang.hpp"
#include "state/mail.hpp"
#include "state/power.hpp"
#include "state/preempt.hpp"
#include "state/reboot.hpp"
#include "state/removed_nodes.hpp"
#include "state/reservations.hpp"
#include "state/restore.hpp"
#include "state/steps.hpp"
#include "state/triggers.hpp"
#include "state/turns.hpp"
#include "state/usage.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobBase;
using model::JobReason;

/// Format from which on the components of a heterogeneous job are forgotten together.
constexpr std::uint16_t kForgetsComponentsTogether = 14;

std::int64_t over_time_s(const ClusterState& state, const Job& job) {
  std::uint32_t minutes = state.settings.over_time_limit;
  if (const model::Partition* partition = state.partition(job.partition);
      partition && partition->over_time_limit != kNoVal16)
    minutes = partition->over_time_limit;
  return minutes == kInfinite16 ? 365 * 24 * 3600 : std::int64_t{minutes} * 60;
}

bool is_old(const ClusterState& state, const Job& job) {
  return job.state.finished() && job.staged_out() && state.now - job.end_time >= state.settings.min_job_age_s;
}

/// All or none, so that no other job gets a number that a component still names.
/// Source: slurm 26.05 src/slurmctld/job_mgr.c _purge_complete_het_job().
void forget_components(ClusterState& state, JobId one) {
  const std::vector<JobId> components = components_of(state, one);
  if (!std::ranges::all_of(components, [&](JobId each) { return is_old(state, *state.job(each)); })) return;
  for (const JobId each : components) forget(state, *state.jobs.get(each.v));
}

/// By the array's own number its tasks are asked for: the record that has it stays as long as any other.
void forget_old_jobs(ClusterState& state) {
  const std::int64_t age_s = state.settings.min_job_age_s;
  if (age_s == 0) return;  // keep them all
  std::vector<std::uint64_t> old;
  state.finished.for_each([&](std::uint64_t order, const auto& finished) {
    if (state.now - finished->end_time < age_s) return false;
    old.push_back(order);
    return true;
  });
  const auto others = [&](JobId array) {
    bool found = false;
    state.array_tasks.for_each_from(std::uint64_t{array.v} << 32, [&](std::uint64_t key, const auto& task) {
      if (key >> 32 != array.v) return false;
      found = *task != array;
      return !found;
    });
    return found;
  };
  for (std::uint64_t order : old) {
    const Finished finished = *state.finished.find(order);
    state.finished.erase(order);
    const auto job = state.jobs.get(finished.job.v);
    if (!job || !job->state.finished() || job->end_time != finished.end_time) continue;
    if (!job->staged_out()) continue;  // it joins the queue again when its burst buffer is gone
    if (job->het && state.format >= kForgetsComponentsTogether) {
      forget_components(state, job->id);
      continue;
    }
    const JobId array = job->array ? job->array->array_job : job->id;
    if (array == job->id && others(array)) continue;
    forget(state, *job);
    const auto own = state.jobs.get(array.v);
    if (own && is_old(state, *own) && !others(array)) forget(state, *own);
  }
}

}  // namespace

Reply apply_to(ClusterState& state, const Tick& command) {
  state.dependencies_stale = true;  // "after:ID+minutes"
  std::vector<JobId> timed_out, to_warn, to_mail, preempted;
  state.active.for_each([&](std::uint64_t, const auto& job) {
    if (awaits_reconciliation(state, *job)) return true;
    if (job->state.running() && job->preempt_time) {
      if (state.now >= job->end_time) preempted.push_back(job->id);
      return true;
    }
    if (!job->state.running() || !time_limit_runs(state, *job)) return true;
    const bool may_be_over = job->start_time < command.unheard_until;
    if (!may_be_over && state.now >= job->end_time + over_time_s(state, *job)) timed_out.push_back(job->id);
    if (time_mails_due(state, *job, state.now)) to_mail.push_back(job->id);
    const auto& request = *job->request;
    if (request.warn_signal && !job->time_limit_signaled && state.now >= job->end_time - request.warn_time)
      to_warn.push_back(job->id);
    return true;
  });
  for (JobId id : to_mail) mail_time_limit(state, id);
  for (JobId id : to_warn) {
    edit_job(state, id, [&](Job& job) { job.time_limit_signaled = state.now; });
    send_warning(state, id);
  }
  for (JobId id : preempted)
    if (state.job(id)->state.running()) end_preempted(state, id);
  for (JobId id : timed_out)
    end_running(state, id, JobBase::timeout, JobReason::time_limit, Effect::End::time_limit);

  time_out_steps(state, command.unheard_until);

  std::vector<JobId> late;
  state.timed.for_each([&](std::uint64_t, const auto& job) {
    if (job->misses_deadline(state.now)) late.push_back(job->id);
    return true;
  });
  for (JobId id : late) {
    edit_job(state, id, [](Job& job) { job.exit_code = 1; });
    end_pending(state, id, JobBase::deadline, JobReason::deadline);
  }

  pass_time(state, command.resv_over_run_s);
  for (JobId id : pass_usage(state, command.usage_reset_due))
    if (state.job(id)->state.running())
      end_running(state, id, JobBase::timeout, JobReason::time_limit, Effect::End::time_limit);
  if (turns_due(state, state.now)) next_turns(state);
  let_accrue(state);
  forget_old_jobs(state);
  purge_removed_nodes(state);
  audit::enforce_limits(state.audit_trail, state.now);
  reboot_nodes(state, command.unheard_until);
  pull_triggers(state);
  return {};
}

}  // namespace flurm::state
