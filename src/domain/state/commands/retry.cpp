// state/commands/retry.cpp — see state/jobs/retries.hpp; and the commands RetryChecked, JobStalled and
// SetRetryOptions.
#include "recovery/retry.hpp"

#include <csignal>

#include "base/hostlist.hpp"
#include "recovery/gpus_of_run.hpp"
#include "recovery/job_states.hpp"
#include "recovery/options.hpp"
#include "recovery/stall.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/jobs/kept_nodes.hpp"
#include "state/jobs/mail.hpp"
#include "state/jobs/retries.hpp"
#include "state/nodes/node_health.hpp"
#include "state/preemption/preempt.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobBase;
using model::kExitedWithOne;
using model::Outcome;
using model::Sequel;

Outcome outcome_of_end(const Job& job, Effect::End end) {
  if (const Outcome plain = recovery::outcome_of_state(job.state.base); plain != Outcome::none) return plain;
  switch (job.state.base) {
    case JobBase::failed:
      if (job.reason == model::JobReason::inactive_limit) return Outcome::stall;
      if (end == Effect::End::completed) return Outcome::error;
      if (job.reason == model::JobReason::none) return Outcome::cancelled;  // scancel with KILL_FAIL_JOB
      return job.reason == model::JobReason::launch_failed ? Outcome::launch : Outcome::error;
    default:
      if (job.recovery && job.recovery->idle_gpus.has_ended_job) return Outcome::idle_gpus;
      return job.state.ended() ? Outcome::cancelled : Outcome::requeued;
  }
}

bool has_running_step(const ClusterState& state, JobId id) {
  bool found = false;
  state.for_steps_of(id, [&](const auto& step) { found = found || step->running(); });
  return found;
}

bool may_be_node_failure(const ClusterState& state, const Job& job) {
  return state.follows(Rule::finds_late_node_failures) && job.outcome == Outcome::error && job.allocation &&
         job.allocation->shares.size() > 1 && job.cancelled_by == kNoVal32 && recovery::wants_retry(job, Outcome::node);
}

bool is_being_checked(const ClusterState& state, JobId id) {
  bool found = false;
  state.job_effects.for_each_from(std::uint64_t{id.v} << 32, [&](std::uint64_t, const EffectPtr& each) {
    found = each->job == id && each->is<effect::CheckRetry>();
    return each->job == id && !found;
  });
  return found;
}

/// A run that ends while it is suspended has its end at the suspension, so Job::suspended_s can be more.
std::int64_t suspended_in_run_s(const Job& job) {
  if (!job.suspend_time) return 0;
  const std::int64_t ran_s = job.ran_before_suspend_s + (job.end_time - job.suspend_time);
  return std::max<std::int64_t>(job.end_time - job.start_time - ran_s, 0);
}

std::string why_no_continuation(const Job& job, Outcome outcome) {
  if (job.cancelled_by != kNoVal32) return "Not continued: scancel ended the job.";
  if (recovery::wants_retry(job, outcome)) return "Not continued: a reservation or a usage limit ended the job.";
  return fmt::format("Not continued: --continue={} is used up.", job.request->continue_count);
}

Sequel refused_sequel(bool would_continue) { return would_continue ? Sequel::not_continued : Sequel::not_retried; }

std::string why_no_retry(const ClusterState& state, const Job& job, Outcome outcome) {
  if (!job.state.ended()) return "";
  if (recovery::continues_on(*job.request, outcome)) return why_no_continuation(job, outcome);
  if (state.follows(Rule::names_causes) && outcome == Outcome::success && job.time_limit_signaled &&
      recovery::retries_on(*job.request, Outcome::time) && !job.request->recovery_only_reports)
    return "Not retried: it exited after the signal for its time limit, which only --continue takes for a checkpoint.";
  if (!recovery::retries_on(*job.request, outcome)) return "";
  if (job.request->recovery_only_reports) return "Not retried: the site's RetryDefault is in mode report.";
  if (job.cancelled_by != kNoVal32) return "Not retried: scancel ended the job.";
  if (outcome == Outcome::error && !recovery::retries_exit_code(job))
    return fmt::format("Not retried: --retry-exit={} does not have its exit code.", job.request->retry_exit_codes);
  if (!recovery::wants_retry(job, outcome))
    return fmt::format("Not retried: --retry={} is used up.", job.request->retry_count);
  return "Not retried: a reservation or a usage limit ended the job.";
}

/// Without a `decision`, it says why the job does not run again, if it has asked for that.
void record_attempt(ClusterState& state, JobId id, Sequel sequel = Sequel::none, std::string decision = "") {
  const Job& job = *state.job(id);
  const Outcome outcome =
      job.outcome == Outcome::none ? outcome_of_end(job, Effect::End::terminate) : recovery::final_outcome(job);
  const bool blames_node = outcome == Outcome::node || outcome == Outcome::launch;
  if (decision.empty()) {
    decision = why_no_retry(state, job, outcome);
    sequel = decision.empty() ? Sequel::none : refused_sequel(recovery::continues_on(*job.request, outcome));
  }
  state.attempts.add(
      {.job = id,
       .array_job = job.array ? job.array->array_job : JobId{0},
       .task = job.array ? job.array->task : kNoVal32,
       .restart_count = job.restart_count,
       .user_id = job.request->user_id,
       .account = job.request->account.str(),
       .mcs_label = job.request->mcs_label.str(),
       .start = job.start_time,
       .end = job.end_time,
       .nodes = job.allocation->nodes,
       .failed_node = blames_node ? recovery::suspect_node(job, outcome) : "",
       .outcome = outcome,
       .exit_code = job.exit_code,
       .evidence = job.recovery ? job.recovery->evidence : "",
       .decision = std::move(decision),
       .preempted_by = job.recovery ? job.recovery->preempted_by : JobId{0},
       .suspended_s = state.follows(Rule::details_attempts) ? suspended_in_run_s(job) : 0,
       .gpus = state.follows(Rule::judges_gpus) ? recovery::gpus_of_run(*job.allocation, state.nodes) : "",
       .sequel = sequel},
      state.follows(Rule::shares_attempts));
  // The work of a run that has written its checkpoint is not lost.
  const bool has_checkpoint = outcome == Outcome::time && recovery::is_checkpointing(job, job.end_time);
  account_run(state, id, has_checkpoint ? Outcome::success : outcome);
}

/// A job that has not finished must not show 0:0, or `sbatch --wait` would report a success.
void mark_unfinished(Job& job) {
  if (job.exit_code == 0 && job.outcome == Outcome::time && recovery::is_checkpointing(job, job.end_time))
    job.exit_code = kExitedWithOne;
}

void end_after_all(ClusterState& state, JobId id) {
  edit_job(state, id, [](Job& job) {
    mark_unfinished(job);
    job.state = {job.recovery->base, model::job_flag::completing};
    job.reason = job.recovery->reason;
    job.recovery->is_undecided = false;
  });
  mail_end(state, *state.job(id));
}

/// The nodes that the user has excluded stay so.
void avoid_nodes(const ClusterState& state, Job& job, model::JobRequest& request, const std::string& nodes) {
  if (state.follows(Rule::avoids_without_excluding)) {
    job.recovery->avoided_nodes = nodes;
    return;
  }
  const HostSet own = HostSet::of(request.exc_nodes.str()) - recovery::avoided_nodes(job, true);
  request.exc_nodes = (own | HostSet::of(nodes)).str();
  job.recovery->avoided_nodes = (HostSet::of(nodes) - own).str();
}

std::string decision_to_run_again(const Job& job, const RetryChecked& command) {
  const std::string wait = command.holds ? ", when it is released: its prolog or epilog has failed on two nodes"
                           : command.pause_s != 0 ? fmt::format(", after {} s", command.pause_s)
                                                  : "";
  const std::string number =
      command.continues
          ? fmt::format("Continuation {} of {}", job.recovery->continuations + 1, job.request->continue_count)
          : fmt::format("Retry {} of {}", job.recovery->retries + 1, job.request->retry_count);
  return fmt::format("{}{}{}{}.", number, command.options.empty() ? "" : ", with " + command.options,
                     command.avoided_nodes.empty() ? "" : ", avoiding " + command.avoided_nodes, wait);
}

/// Returns why the update is rejected, if it is.
Errc start_retry(ClusterState& state, JobId id, const RetryChecked& command) {
  model::KeptNodes kept = sound_nodes_of(state, *state.job(id), command.keep_nodes_s);
  record_attempt(state, id, command.continues ? Sequel::continued : Sequel::retried,
                 decision_to_run_again(*state.job(id), command));
  if (state.follows(Rule::counts_recoveries) && !command.continues) ++state.totals.retries;
  mail_requeue(state, *state.job(id));
  edit_job(state, id, [&](Job& job) {
    job.recovery->is_undecided = false;
    ++(command.continues ? job.recovery->continuations : job.recovery->retries);
    auto request = std::make_shared<model::JobRequest>(*job.request);
    avoid_nodes(state, job, *request, command.avoided_nodes);
    recovery::keep_earlier_output(*request);
    if (command.pause_s != 0) {
      request->begin_time = std::max(request->begin_time, state.now + command.pause_s);
      if (job.priority != 0) job.reason = model::JobReason::begin_time;
    }
    // A new end time, or --time-min, has changed the limit of the last run only.
    if (command.continues && request->time_limit != kNoVal32) job.time_limit = request->time_limit;
    job.request = std::move(request);
  });
  finish_run(state, id, Restart::at_once);
  if (kept.until) edit_job(state, id, [&](Job& job) { job.recovery->kept = std::move(kept); });
  if (command.holds)
    edit_job(state, id, [](Job& job) {
      job.priority = 0;
      job.reason = model::JobReason::held_user;
      job.state_desc = "launch failed requeued held";
      job.eligible_time = {};
    });
  return command.update ? apply_to(state, *command.update).code : Errc::success;
}

}  // namespace

void note_end_of_run(const ClusterState& state, Job& job, Effect::End end) {
  if (!state.follows(Rule::recovers_jobs)) return;
  if (job.outcome != Outcome::launch) job.outcome = outcome_of_end(job, end);
  // A job that has failed must not show 0:0, whether its script has exited at the signal or is terminated now.
  if (job.outcome == Outcome::stall && job.exit_code == 0 && state.follows(Rule::names_stalls))
    job.exit_code = end == Effect::End::completed ? kExitedWithOne : SIGTERM;
  const Job& running = *state.job(job.id);
  if (job.outcome == Outcome::time && state.now < running.end_time && !recovery::is_checkpointing(job, state.now))
    return;
  // A step can be reported after the script that it made fail.
  const bool may_be_memory =
      job.outcome == Outcome::error && job.request->retry_count != 0 && has_running_step(state, job.id);
  if (!recovery::wants_retry(job, recovery::final_outcome(job)) &&
      !(may_be_memory && recovery::wants_retry(job, Outcome::memory)) && !may_be_node_failure(state, job))
    return mark_unfinished(job);
  model::Recovery& own = recovery_of(job);
  own.is_undecided = true;
  own.base = job.state.base;
  own.reason = job.reason;
  own.kept = sound_nodes_of(state, job, model::KeptNodes::kDefaultS);  // until RetryChecked has the site's time
  job.state = {JobBase::pending, model::job_flag::completing | model::job_flag::requeue};
  job.reason = job.priority == 0 ? running.reason : model::JobReason::none;
  if (!state.follows(Rule::holds_retried_suspended) || !running.state.suspended() || running.waits_turn) return;
  job.priority = 0;  // as for a requeue, or the owner could escape the suspension by killing the job's processes
  job.reason = model::JobReason::held_admin;
}

void note_late_node_failure(ClusterState& state, model::NodeId node) {
  const auto failed = state.nodes.get(node);
  for (const JobId id : failed->completing_jobs) {
    if (!is_undecided(*state.job(id)) || !may_be_node_failure(state, *state.job(id))) continue;
    edit_job(state, id, [&](Job& job) {
      job.outcome = Outcome::node;
      job.failed_node = failed->config.name;
      job.recovery->base = JobBase::node_fail;
      job.recovery->reason = model::JobReason::down_node;
      job.recovery->kept = sound_nodes_of(state, job, model::KeptNodes::kDefaultS);
    });
  }
}

bool end_for_own_requeue(ClusterState& state, JobId id) {
  const Job& job = *state.job(id);
  if (!state.follows(Rule::continues_jobs) || !job.state.running()) return false;
  if (job.preempt_time) {
    if (!recovery::wants_retry(job, Outcome::preempted)) return false;
    end_preempted(state, id);
  } else if (is_ending_for_stall(job)) {
    end_running(state, id, JobBase::failed, model::JobReason::inactive_limit, Effect::End::terminate);
  } else if (recovery::is_checkpointing(job, state.now)) {
    end_running(state, id, JobBase::timeout, model::JobReason::time_limit, Effect::End::time_limit);
  } else {
    return false;
  }
  return true;
}

void lift_exclusions_of_retries(ClusterState& state) {
  PersistentMap(state.jobs).for_each([&](std::uint64_t, const auto& before) {
    if (!before->recovery || before->recovery->avoided_nodes.empty()) return true;
    const HostSet avoided = recovery::avoided_nodes(*before, true);
    edit_job(state, before->id, [&](Job& job) {
      auto request = std::make_shared<model::JobRequest>(*job.request);
      request->exc_nodes = (HostSet::of(request->exc_nodes.str()) - avoided).str();
      job.request = std::move(request);
      job.recovery->avoided_nodes = avoided.str();
    });
    return true;
  });
}

void note_signal(ClusterState& state, JobId id, std::uint16_t signal, std::uint32_t uid) {
  if (recovery::may_run_again(*state.job(id)->request) && (signal == SIGINT || signal == SIGTERM || signal == SIGKILL))
    edit_job(state, id, [&](Job& job) { job.cancelled_by = uid; });
  if (signal != SIGCONT) note_interference(state, id);
}

void note_interference(ClusterState& state, JobId id) {
  if (state.follows(Rule::notes_signals)) edit_job(state, id, [](Job& job) { recovery_of(job).was_signaled = true; });
}

bool conclude_run(ClusterState& state, JobId id) {
  const Job& job = *state.job(id);
  if (!state.follows(Rule::recovers_jobs) || !job.allocation) return true;
  if (job.recovery && is_being_checked(state, id)) return false;
  if (is_undecided(job) && recovery::wants_retry(job, recovery::final_outcome(job))) {
    add_effect(state, {.job = id, .restart_count = job.restart_count, .action = effect::CheckRetry{}});
    return false;
  }
  if (is_undecided(job)) end_after_all(state, id);
  const bool is_check = checked_node(state, *state.job(id)) != nullptr;
  record_attempt(state, id);
  if (!is_check) return true;
  finish_run(state, id, Restart::after_delay);
  if (state.job(id)->state.pending()) end_pending(state, id, JobBase::cancelled);  // the next check is a new job
  return false;
}

Reply apply_to(ClusterState& state, const RetryChecked& command) {
  const EffectPtr effect = state.effects.get(command.effect);
  if (!effect || !effect->is<effect::CheckRetry>()) return {.code = Errc::already_done};
  remove_effect(state, command.effect);
  const JobId id = effect->job;
  const Job* job = state.job(id);
  if (!job || job->restart_count != effect->restart_count || !job->state.completing())
    return {.code = Errc::already_done};
  std::string decision;
  if (is_undecided(*job)) {
    std::string refusal = command.refusal;
    if (refusal.empty() && !command.update) return {.code = start_retry(state, id, command)};
    if (refusal.empty()) {
      const ClusterState before = state;
      const Errc code = start_retry(state, id, command);
      if (code == Errc::success) return {};
      roll_back(state, before);
      refusal = fmt::format("{} was rejected: {}", command.options, errc_text(code));
    }
    end_after_all(state, id);
    decision = fmt::format("Not {}: {}.", command.continues ? "continued" : "retried", refusal);
  }
  record_attempt(state, id, refused_sequel(command.continues), decision);
  finish_run(state, id, Restart::after_delay);
  return {.code = Errc::disabled, .text = decision};
}

Reply apply_to(ClusterState& state, const SetRetryOptions& command) {
  Reply reply{.code = Errc::already_done};
  for (const Target& target : command.targets)
    for (const JobId id : resolve(state, target)) {
      if (state.job(id)->state.ended()) continue;
      edit_job(state, id, [&](Job& job) {
        auto request = std::make_shared<model::JobRequest>(*job.request);
        // A stall that was only reported, or has no timeout any more, must not end the run.
        if (job.recovery && (request->recovery_only_reports || command.options.stall_timeout_s))
          job.recovery->stalled_at = {};
        recovery::change_options(command.options, *request);
        job.request = std::move(request);
      });
      reply.code = Errc::success;
    }
  return reply;
}

Reply apply_to(ClusterState& state, const JobStalled& command) {
  const Job* job = state.job(command.job);
  if (!job || job->restart_count != command.restart_count || !recovery::should_progress(*job) ||
      job->suspend_time != command.suspend_time)
    return {.code = Errc::already_done};
  const auto request = job->request;
  if (!job->recovery || !job->recovery->stalled_at) {
    edit_job(state, command.job, [&](Job& changed) {
      recovery_of(changed).stalled_at = state.now;
      changed.recovery->evidence = command.evidence;
      if (state.follows(Rule::names_stalls) && is_ending_for_stall(changed))
        changed.waited_for = model::JobReason::inactive_limit;  // sacct's Reason
    });
    if (!request->recovery_only_reports && request->warn_signal != 0) send_warning(state, command.job);
  }
  job = state.job(command.job);
  if (is_ending_for_stall(*job) && state.now >= stall_deadline(*job))
    end_running(state, command.job, JobBase::failed, model::JobReason::inactive_limit, Effect::End::terminate);
  return {};
}

}  // namespace flurm::state
