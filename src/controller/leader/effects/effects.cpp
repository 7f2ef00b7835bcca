// leader/effects/effects.cpp — see effects.hpp.
#include "leader/effects/effects.hpp"

#include "base/overloaded.hpp"
#include "leader/effects/allocation_grant.hpp"
#include "leader/effects/budget_notice.hpp"
#include "leader/effects/client_notice.hpp"
#include "leader/effects/controller_script.hpp"
#include "leader/effects/job_end.hpp"
#include "leader/effects/job_mail.hpp"
#include "leader/effects/memory_reduction.hpp"
#include "leader/effects/node_reboot.hpp"
#include "leader/effects/node_release.hpp"
#include "leader/effects/power_program.hpp"
#include "leader/effects/prolog_launch.hpp"
#include "leader/effects/reservation_script.hpp"
#include "leader/effects/retry_decision.hpp"
#include "leader/effects/step_launch.hpp"
#include "leader/effects/trigger_program.hpp"

namespace flurm::ctld {

void Effects::start() {
  services_.first_own_effect = services_.context.replica.snapshot()->next_effect_id;
  services_.leads = true;
  ++services_.epoch;
  next_ = 1;
  completions_.lanes = {};
  completions_.script_failure.clear();
  step_wakeups_.clear();
  look();
}

void Effects::stop() {
  services_.leads = false;
  ++services_.epoch;
  services_.pauses.end();
}

void Effects::look() {
  if (!services_.leads) return;
  std::vector<state::Effect> fresh;
  const auto state = services_.context.replica.snapshot();
  state->effects.for_each_from(next_, [&](std::uint64_t id, const auto& effect) {
    fresh.push_back(*effect);
    next_ = id + 1;
    return true;
  });
  for (const state::Effect& effect : fresh) dispatch(effect);
  for (NodeReboot::Batch& batch : NodeReboot::batches(fresh)) begin<NodeReboot>(std::move(batch));
}

void Effects::dispatch(const state::Effect& effect) {
  using namespace state::effect;
  const Overloaded by_kind{
      [&](const LaunchBatch&) { begin<BatchLaunch>(effect, accepted_launches_); },
      [&](const LaunchPrologs&) { begin<PrologLaunch>(effect); },
      [&](const EndJob&) { begin<JobEnd>(effect, latest_signals_); },
      [&](const LeaveNode&) { begin<NodeRelease>(effect); },
      [&](const SignalJob&) { begin<JobSignal>(effect, latest_signals_); },
      [&](const SuspendJob&) { begin<JobSignal>(effect, latest_signals_); },
      [&](const SignalStep&) { begin<JobSignal>(effect, latest_signals_); },
      [&](const TimeOutStep&) { begin<JobSignal>(effect, latest_signals_); },
      [&](const ReduceMemory&) { begin<MemoryReduction>(effect); },
      [&](const StartQueuedSteps&) { begin<StepQueue>(effect, step_wakeups_); },
      [&](const LaunchStep&) { begin<StepLaunch>(effect); },
      [&](const NotifyClient& notice) {
        notice.news == News::started ? begin<AllocationGrant>(effect, clients_) : begin<ClientNotice>(effect);
      },
      [&](const Mail&) { begin<JobMail>(effect, mail_gate_); },
      [&](const ControllerProlog&) { begin<ControllerScript>(effect); },
      [&](const ControllerEpilog&) { begin<ControllerScript>(effect); },
      [&](const RunReservationScripts&) { begin<ReservationScript>(effect); },
      [&](const BudgetMail&) { begin<BudgetNotice>(effect, mail_gate_); },
      [&](const RunTrigger&) { begin<TriggerProgram>(effect); },
      [&](const PowerChange& change) { begin<PowerProgram>(effect, change); },
      [&](const RebootNode&) {},  // look() starts these in batches.
      [&](const CheckRetry&) { begin<RetryDecision>(effect); },
      [&](const LogCompletion&) { begin<CompletionLog>(effect, completions_); },
  };
  std::visit(by_kind, effect.action);
}

}  // namespace flurm::ctld
