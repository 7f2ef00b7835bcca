// leader/effects/step_launch.cpp — see step_launch.hpp.
#include "leader/effects/step_launch.hpp"

#include "leader/jobs/user_record.hpp"
#include "state/steps/async_steps.hpp"
#include "translate/async_launch.hpp"

namespace flurm::ctld {
namespace {

/// Blocks on the name service and munged.
Result<io::SharedBytes> signed_step_launch(ControllerContext& context, const conf::Config& config,
                                           const state::ClusterState& state, const model::Step& step, bool is_first) {
  const model::Job& job = *state.job(step.job);
  FLURM_TRY(wire::LaunchTasks launch, async_launch(state, config, job, step));
  if (!is_first && shares_output_files(launch)) launch.open_mode = open_mode::append;
  launch.cred =
      step_cred(state, job, step, user_record(context.users, job, config.launch_params), credential_time(state));
  launch.cred.signed_bytes = wire::pack_cred_body(launch.cred, step.protocol_version);
  FLURM_TRY(launch.cred.signature, context.authenticator.sign(launch.cred));
  return io::share(codec::pack(launch, step.protocol_version));
}

std::shared_ptr<const model::Step> step_to_launch(const state::ClusterState& state, const state::Effect& effect) {
  if (!state.effects.find(effect.id)) return nullptr;
  return state.steps.get(state::step_key(effect.job, effect.as<state::effect::LaunchStep>().step));
}

}  // namespace

io::Task<> StepLaunch::run() {
  auto step = step_to_launch(*snapshot(), effect_);
  std::vector<io::Event> launches;
  for (std::uint32_t rank = 0; step && rank < step->placement->shares.size() && leads(); ++rank) {
    const auto once = [this, rank](unsigned attempt) { return launch_once(rank, attempt); };
    auto launching = repeat(services_.launch_gate, step->placement->shares[rank].node, once);
    if (rank == 0)
      co_await launching;  // It truncates the output files.
    else
      launches.push_back(fork(std::move(launching)));
  }
  auto waiting = wait_for_all(std::move(launches));
  co_await waiting;
  if (!leads()) co_return;
  step = step_to_launch(*snapshot(), effect_);
  if (step && step->killed_by != kNoVal32) {  // The signal may have overtaken the launch.
    auto killing = propose(
        state::SignalStep{.job = step->job, .step = step->slot, .signal = state::kSigKill, .uid = step->killed_by});
    co_await killing;
  }
  co_await finish();
}

io::Task<EffectTask::Next> StepLaunch::launch_once(std::uint32_t rank, unsigned attempt) {
  const auto state = snapshot();
  const auto step = step_to_launch(*state, effect_);
  if (!step || state->job(step->job)->state.completing() || std::ranges::binary_search(step->ended, rank))
    co_return kDone;
  if (state->job(step->job)->state.suspended()) co_return kRetry;
  const model::Node& node = *state->node(step->placement->shares[rank].node);
  auto signing = services_.worker_gate.on_worker(step->request->user_id, [&, config = context_.config] {
    return signed_step_launch(context_, *config, *state, *step, rank == 0);
  });
  Result<io::SharedBytes> body = co_await signing;
  auto sending = send(node, wire::MsgType::REQUEST_LAUNCH_TASKS, std::move(body), step->protocol_version);
  const Result<Errc> code = co_await sending;
  if (!code) {
    log_retry("job.launch_retry", node.config.name, attempt, code.error());
    co_return kRetry;
  }
  if (code == Errc::success || code == Errc::node_step_exists) co_return kDone;
  log(Level::warn, "step.launch_failed", {{"job_id", step->job.v}, {"step", step->slot}, {"error", errc_name(*code)}});
  auto ending = propose(state::EndStep{
      .job = step->job, .step = step->slot, .range_first = rank, .range_last = rank, .wait_status = 1 << 8});
  co_await ending;
  auto killing = propose(state::SignalStep{.job = step->job, .step = step->slot, .signal = state::kSigKill});
  co_await killing;
  co_return kDone;
}

}  // namespace flurm::ctld
