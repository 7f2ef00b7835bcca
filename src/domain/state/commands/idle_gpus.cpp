// state/commands/idle_gpus.cpp — the command IdleGpusJudged.
#include <algorithm>

#include "state/commands/handlers.hpp"
#include "state/edit.hpp"

namespace flurm::state {
namespace {

/// A job that never uses its GPUs would otherwise be requeued for ever.
bool may_requeue_idle_job(const ClusterState& state, const model::Job& job) {
  constexpr std::ptrdiff_t kRequeuesMax = 2;
  const auto is_idle = [](const model::Attempt* each) { return each->outcome == model::Outcome::idle_gpus; };
  return job.request->batch && job.requeue_allowed &&
         std::ranges::count_if(state.attempts.of_job(job.id), is_idle) < kRequeuesMax;
}

}  // namespace

Reply apply_to(ClusterState& state, const IdleGpusJudged& command) {
  const model::Job* job = state.job(command.job);
  if (!job || job->restart_count != command.restart_count || job->suspend_time != command.suspend_time ||
      !(job->state.running() || job->state.suspended()))
    return {.code = Errc::already_done};
  const bool was_idle = job->recovery && job->recovery->idle_gpus.since;
  const bool requeues = command.record.requeues && may_requeue_idle_job(state, *job);
  edit_job(state, command.job, [&](model::Job& changed) {
    (changed.recovery ? *changed.recovery : changed.recovery.emplace()).idle_gpus = command.record;
    if (!command.ends_job) return;
    changed.recovery->idle_gpus.has_ended_job = true;
    changed.recovery->evidence = command.record.evidence;
    if (!requeues) changed.cancelled_by = state.settings.slurm_user;
  });
  if (command.ends_job && requeues) {
    requeue_running(state, command.job, Effect::End::terminate, false, {}, model::Outcome::idle_gpus);
  } else if (command.ends_job) {
    end_running(state, command.job, model::JobBase::cancelled, model::JobReason::none, Effect::End::terminate);
  } else if (!was_idle && command.record.since && !command.record.only_reports) {
    add_effect(state, {.job = command.job,
                       .restart_count = command.restart_count,
                       .action = effect::Mail{.event = model::mail_bit::idle_gpus}});
  }
  return {.text = !command.ends_job ? "" : requeues ? "requeue" : "cancel"};
}

}  // namespace flurm::state
