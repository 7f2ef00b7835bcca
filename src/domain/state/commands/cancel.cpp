// state/commands/cancel.cpp — scancel, requeue, suspend and resume.
#include "state/jobs/burst_buffers.hpp"
#include "recovery/retry.hpp"
#include "state/commands/handlers.hpp"
#include "state/jobs/cron.hpp"
#include "state/edit.hpp"
#include "state/cluster/federation.hpp"
#include "state/jobs/het_components.hpp"
#include "state/jobs/mail.hpp"
#include "state/jobs/requeue_ended.hpp"
#include "state/jobs/checkpoints.hpp"
#include "state/jobs/retries.hpp"
#include "state/rules.hpp"
#include "state/steps/steps.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobBase;
using model::JobReason;
namespace job_flag = model::job_flag;

Errc cancel_one(ClusterState& state, JobId id, const CancelJobs& command) {
  if (state.job(id)->runs_elsewhere())
    return Federating(state)->forward_signal(id, command.signal, command.flags, command.uid);
  const bool end = command.signal == kSigKill && !(command.flags & kill_flag::steps_only);
  if (end && command.flags & kill_flag::hurry && !state.job(id)->staged_out()) {
    hurry_buffer(state, id);
    if (state.job(id)->state.ended()) return Errc::success;
  }
  if (end && !state.job(id)->state.finished()) disable_line(state, id);
  const Job& job = *state.job(id);
  if (job.state.pending()) {
    if (!end) return Errc::transition_state_no_update;
    edit_job(state, id, [&](Job& changed) { changed.cancelled_by = command.uid; });
    end_pending(state, id, JobBase::cancelled);
    return Errc::success;
  }
  if (job.state.base == JobBase::pending && job.state.has(job_flag::requeue)) {  // about to start over: it shall not
    if (!end) return Errc::transition_state_no_update;
    const bool had_no_mail = is_undecided(job);
    edit_job(state, id, [&](Job& changed) {
      changed.state = {JobBase::cancelled, job_flag::completing};
      changed.cancelled_by = command.uid;
      if (changed.recovery) changed.recovery->is_undecided = false;
    });
    if (had_no_mail) mail_end(state, *state.job(id));
    return Errc::success;
  }
  if (job.state.ended()) return Errc::already_done;
  if (command.flags & kill_flag::job_batch && !job.request->batch) return Errc::job_script_missing;
  // Its steps together exceed its memory on a node. Without retries, it is cancelled as in Slurm.
  if (end && command.flags & kill_flag::oom && recovery::may_run_again(*job.request) && state.follows(Rule::names_causes)) {
    edit_job(state, id, [](Job& changed) { changed.exit_code = kSigOom; });
    end_running(state, id, JobBase::oom, JobReason::out_of_memory, Effect::End::terminate);
    return Errc::success;
  }
  if (end && !(command.flags & kill_flag::job_batch)) {  // killing the script alone lets the job end as failed
    edit_job(state, id, [&](Job& changed) { changed.cancelled_by = command.uid; });
    const bool fails = command.flags & kill_flag::fail_job && state.follows(Rule::honors_kill_flags);
    end_running(state, id, fails ? JobBase::failed : JobBase::cancelled, JobReason::none, Effect::End::terminate);
    return Errc::success;
  }
  if (state.follows(Rule::shows_stopped) && (command.signal == kSigStop || command.signal == kSigCont))
    edit_job(state, id, [&](Job& changed) {
      changed.state.flags &= ~job_flag::stopped;
      if (command.signal == kSigStop) changed.state.flags |= job_flag::stopped;
    });
  note_signal(state, id, command.signal, command.uid);
  note_checkpoint_signal(state, id, command.signal);
  add_effect(state, {.job = id,
                     .restart_count = state.job(id)->restart_count,  // edit_job() may have replaced `job`
                     .action = effect::SignalJob{.signal = command.signal, .flags = command.flags}});
  return Errc::success;
}

/// A heterogeneous job that waits is cancelled as a whole; one component of a running one may go alone.
/// Source: slurm 22.05 src/slurmctld/job_mgr.c job_str_signal(), het_job_signal().
Errc cancel(ClusterState& state, JobId id, const CancelJobs& command) {
  const Job& job = *state.job(id);
  if (!job.het) return cancel_one(state, id, command);
  if (job.het->offset != 0)
    return job.state.base == JobBase::pending || has_configuring_component(state, id) ? Errc::not_whole_het_job
                                                                                      : cancel_one(state, id, command);
  Errc code = Errc::already_done;
  for (JobId each : components_of(state, id)) {
    if (state.job(each)->state.ended()) continue;  // with the first one, perhaps
    code = cancel_one(state, each, command);
  }
  return code;
}

void set_admin_comment(ClusterState& state, JobId id, const std::string& comment) {
  edit_job(state, id, [&](Job& changed) {
    auto request = std::make_shared<model::JobRequest>(*changed.request);
    request->admin_comment = comment;
    changed.request = std::move(request);
  });
}

Errc hold_requeued(ClusterState& state, JobId id, const RequeueJobs& command) {
  edit_job(state, id, [&](Job& changed) {
    changed.priority = 0;
    changed.reason = JobReason::held_user;
    if (command.launch_failed) {
      changed.state_desc =
          command.environment_failed ? "user env retrieval failed requeued held" : "launch failed requeued held";
    } else {
      changed.state_desc = command.hold ? "job requeued in held state" : "job requeued in special exit state";
    }
    if (command.special_exit) changed.state.flags |= job_flag::special_exit;
    changed.eligible_time = {};
  });
  return Errc::success;
}

void count_failed_launch(ClusterState& state, JobId id) {
  edit_job(state, id, [&](Job& changed) {
    if (++changed.launch_failures < state.settings.max_batch_requeue) return;
    changed.launch_failures = 0;
    changed.priority = 0;
    changed.reason = JobReason::max_requeue;
    changed.state_desc = "launch failure limit exceeded requeued held";
    changed.eligible_time = {};
  });
}

Errc requeue_one(ClusterState& state, JobId id, const RequeueJobs& command) {
  const Job& job = *state.job(id);
  if (command.launch_failed && job.state.running() && recovery::wants_retry(job, model::Outcome::launch)) {
    end_running(state, id, JobBase::failed, JobReason::launch_failed, Effect::End::terminate);
    return Errc::success;
  }
  const bool is_plain = !command.hold && !command.special_exit && !command.launch_failed && !command.forced;
  if (is_plain && command.uid == job.request->user_id && end_for_own_requeue(state, id)) return Errc::success;
  if (const bool is_allowed = job.requeue_allowed || command.forced; !is_allowed || !job.request->batch) {
    if (command.launch_failed && job.state.running() && state.follows(Rule::attributes_script_failures))
      edit_job(state, id, [](Job& changed) { changed.outcome = model::Outcome::launch; });  // its node cancels it next
    return is_allowed ? Errc::batch_only : Errc::disabled;
  }
  if (job.state.base == JobBase::pending && !job.runs_elsewhere()) return Errc::job_pending;
  if (job.runs_elsewhere()) {
    if (const Errc code = Federating(state)->forward_requeue(id); code != Errc::success) return code;
  } else if (job.state.running() || job.state.suspended()) {
    requeue_running(state, id, Effect::End::terminate, false, {},
                    command.launch_failed ? model::Outcome::launch : model::Outcome::requeued);
  } else {
    requeue_ended(state, id, command.keeps_end);
  }
  if (command.hold || command.special_exit) return hold_requeued(state, id, command);
  if (command.launch_failed && state.follows(Rule::counts_failed_prologs)) count_failed_launch(state, id);
  return Errc::success;
}

Errc requeue(ClusterState& state, JobId id, const RequeueJobs& command) {
  const Job& job = *state.job(id);
  if (command.running_only && !job.state.running() && !job.state.suspended() && !job.runs_elsewhere())
    return Errc::success;
  if (!job.het) return requeue_one(state, id, command);
  if (job.het->offset != 0) return Errc::not_het_job_leader;
  if (!command.forced && has_component_without_requeue(state, id)) return Errc::disabled;
  Errc code = Errc::success;
  for (JobId each : components_of(state, id)) {
    const Job& component = *state.job(each);
    const bool has_started_over =
        state.follows(Rule::keeps_components_together) && code == Errc::success && component.state.pending();
    const bool with_another = each != id && (component.state.has(job_flag::requeue) || has_started_over);
    if (with_another && !command.hold && !command.special_exit) continue;
    const Errc one = with_another ? hold_requeued(state, each, command) : requeue_one(state, each, command);
    if (one != Errc::success) code = one;
  }
  return code;
}

Errc suspend_one(ClusterState& state, JobId id, bool resume) {
  const Job& job = *state.job(id);
  if (job.state.completing()) return Errc::transition_state_no_update;
  if (job.state.pending()) return Errc::job_pending;
  if (job.state.ended()) return Errc::already_done;
  if (job.waits_turn) {  // from now on a person's doing; or it goes on when it has its turn
    if (resume && state.follows(Rule::refuses_resume_out_of_turn)) return Errc::nodes_busy;
    if (!resume) edit_job(state, id, [](Job& changed) { changed.waits_turn = false; });
  } else {
    if (resume != job.state.suspended()) return resume ? Errc::job_not_suspended : Errc::job_suspended;
    suspend_or_resume(state, id, resume);
  }
  if (state.follows(Rule::suspended_leave_cores))
    for (const model::NodeShare& share : state.jobs.get(id.v)->allocation->shares) recount_node(state, share.node);
  return Errc::success;
}

Errc suspend(ClusterState& state, JobId id, bool resume) {
  const Job& job = *state.job(id);
  if (job.het && job.het->offset != 0) return Errc::not_whole_het_job;
  Errc code = Errc::success;
  for (JobId each : components_of(state, id))
    if (const Errc one = suspend_one(state, each, resume); one != Errc::success) code = one;
  return code;
}

/// While an array has tasks that have not ended, resolve() gives only those. This adds the others that have run.
std::vector<Target> with_ended_tasks(const ClusterState& state, std::vector<Target> targets) {
  for (std::size_t i = 0, given = targets.size(); i < given; ++i) {
    if (!targets[i].whole_array) continue;
    const auto records = state.with_array(targets[i].job);
    if (std::ranges::all_of(records, [](const Job* each) { return each->state.ended(); })) continue;
    for (const Job* each : records)
      if (each->state.ended() && each->allocation) targets.push_back({.job = each->id});
  }
  return targets;
}

/// Runs `one` on every job the targets mean, and reports each.
template <class One>
Reply for_targets(ClusterState& state, const std::vector<Target>& targets, Split split, One&& one) {
  Reply reply;
  for (const Target& target : targets) {
    const auto jobs = resolve(state, target, split);
    if (jobs.empty()) {
      reply.results.push_back({.job = target.job, .code = Errc::invalid_job_id});
      continue;
    }
    for (JobId id : jobs) {
      const Job& job = *state.job(id);
      TargetResult result{.job = id};
      if (job.array) {
        result.job = job.array->array_job;
        result.task = job.array->task;
      }
      result.code = one(id);
      reply.results.push_back(result);
    }
  }
  for (const TargetResult& result : reply.results)
    if (result.code != Errc::success && reply.code == Errc::success) reply.code = result.code;
  return reply;
}

}  // namespace

Reply apply_to(ClusterState& state, const CancelJobs& command) {
  const bool ends = command.signal == kSigKill && !(command.flags & kill_flag::steps_only);
  return for_targets(state, command.targets, ends ? Split::few : Split::each, [&](JobId id) {
    if (!command.admin_comment.empty() && !state.job(id)->state.ended())
      set_admin_comment(state, id, command.admin_comment);
    return cancel(state, id, command);
  });
}

Reply apply_to(ClusterState& state, const RequeueJobs& command) {
  const bool includes_ended = state.follows(Rule::requeues_ended_tasks) && !command.forced;
  std::set<JobId> had_finished;
  const auto requeue_and_note = [&](JobId id) {
    for (const JobId each : components_of(state, id))
      if (const Job& job = *state.job(each); job.state.finished())
        had_finished.insert(job.array ? job.array->array_job : each);
    return requeue(state, id, command);
  };
  Reply reply = for_targets(state, includes_ended ? with_ended_tasks(state, command.targets) : command.targets,
                            Split::each, requeue_and_note);
  revive_dependencies(state, had_finished);
  return reply;
}

Reply apply_to(ClusterState& state, const SuspendJobs& command) {
  return for_targets(state, command.targets, Split::each, [&](JobId id) { return suspend(state, id, command.resume); });
}

}  // namespace flurm::state
