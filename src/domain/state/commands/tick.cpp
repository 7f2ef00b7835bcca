// state/commands/tick.cpp — what happens because time has passed.
#include <algorithm>
#include <vector>

#include "model/run_length.hpp"
#include "state/jobs/accrual.hpp"
#include "state/cluster/clock_leap.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/preemption/gang.hpp"
#include "state/jobs/checkpoints.hpp"
#include "state/jobs/job_purge.hpp"
#include "state/jobs/kept_nodes.hpp"
#include "state/jobs/mail.hpp"
#include "state/jobs/pending_rules.hpp"
#include "state/nodes/power.hpp"
#include "state/preemption/preempt.hpp"
#include "state/nodes/reboot.hpp"
#include "state/nodes/removed_nodes.hpp"
#include "state/reservations/reservations.hpp"
#include "state/cluster/restore.hpp"
#include "state/steps/steps.hpp"
#include "state/cluster/triggers.hpp"
#include "state/preemption/turns.hpp"
#include "state/accounting/usage.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobBase;
using model::JobReason;

std::int64_t over_time_s(const ClusterState& state, const Job& job) {
  const std::uint32_t minutes = model::over_time_minutes(state.settings, state.partition(job.partition));
  return minutes == kInfinite16 ? 365 * 24 * 3600 : std::int64_t{minutes} * 60;
}

}  // namespace

Reply apply_to(ClusterState& state, const Tick& command) {
  if (command.clock_leap_s > 0) discount_clock_leap(state, command.clock_leap_s);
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
    if (request.warn_signal && !job->time_limit_signaled && state.now >= warning_time(*job))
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
    if (misses_deadline(state, *job, state.now)) late.push_back(job->id);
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
  release_kept_nodes(state);
  let_accrue(state);
  purge_old_jobs(state);
  purge_surplus_tasks(state);
  purge_removed_nodes(state);
  audit::enforce_limits(state.audit_trail, state.now);
  reboot_nodes(state, command.unheard_until);
  pull_triggers(state);
  return {};
}

}  // namespace flurm::state
