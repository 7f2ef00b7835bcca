// leader/async_steps.cpp — the part of Effects that places and launches the steps of srun --async, and notifies swait.
#include "state/async_steps.hpp"
#include "io/worker.hpp"
#include "leader/effects.hpp"
#include "leader/user_record.hpp"
#include "translate/async_launch.hpp"

namespace flurm::ctld {
namespace {

struct QueuePass {
  std::vector<state::Command> commands;
  bool needs_ports = false;
};

/// Places each step on a copy of the state in which the earlier ones have started.
QueuePass plan_queued_steps(state::ClusterState state, JobId id) {
  constexpr std::size_t kSkippedMax = 100, kStartsMax = 64;
  QueuePass pass;
  std::size_t skipped = 0;
  PersistentMap(state.steps).for_each_from(state::step_key(id, 0), [&](std::uint64_t, const auto& step) {
    if (step->job != id || !step->queued()) return step->job == id;
    const model::Job& job = *state.job(id);
    auto start = with_placement(state, job, {id, job.restart_count, step->slot, *step->request}, wire::v26_05);
    if (!start && may_come_later(start.error().code)) {
      pass.needs_ports |= start.error().code == Errc::ports_busy;
      return ++skipped < kSkippedMax;
    }
    if (start) {
      start->request = {};
      pass.commands.emplace_back(state::StartQueuedStep{std::move(*start)});
    } else {  // the job has lost nodes
      log(Level::warn, "step.launch_failed",
          {{"job_id", id.v}, {"step", step->slot}, {"error", errc_name(start.error().code)}});
      pass.commands.emplace_back(state::SignalStep{.job = id, .step = step->slot, .signal = state::kSigKill});
    }
    if (state::apply(state, {state.now, pass.commands.back()}).code != Errc::success) pass.commands.pop_back();
    return pass.commands.size() < kStartsMax;
  });
  return pass;
}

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

io::Task<> Effects::start_queued_steps(state::Effect effect) {
  constexpr std::uint64_t kRetryMs = 1000;
  const bool is_running = step_wakeups_.contains(effect.job);
  step_wakeups_[effect.job].push_back(effect.id);
  if (is_running) co_return;
  const std::uint64_t epoch = leadership_epoch_;
  while (epoch == leadership_epoch_ && !step_wakeups_[effect.job].empty()) {
    state::EffectsDone answered{std::exchange(step_wakeups_[effect.job], {})};
    auto placing = place_queued_steps(effect.job);
    const bool again = co_await placing;
    if (epoch != leadership_epoch_) co_return;
    if (again) std::ranges::copy(answered.effects, std::back_inserter(step_wakeups_[effect.job]));
    auto next = again ? rest(kRetryMs) : propose(std::move(answered));
    co_await next;
  }
  if (epoch == leadership_epoch_) step_wakeups_.erase(effect.job);
}

io::Task<bool> Effects::place_queued_steps(JobId id) {
  for (const std::uint64_t epoch = leadership_epoch_; epoch == leadership_epoch_;) {
    const auto state = context_.replica.snapshot();
    const model::Job* job = state->job(id);
    if (!job || !job->state.running()) co_return job != nullptr && job->state.suspended();
    auto planning =
        worker_gate_.on_worker(job->request->user_id, [state, id] { return plan_queued_steps(*state, id); });
    QueuePass pass = co_await planning;
    if (pass.commands.empty()) co_return pass.needs_ports;
    for (state::Command& command : pass.commands) {
      auto proposal = context_.replica.propose(std::move(command));
      if (const Result<state::Reply> reply = co_await proposal; !reply) co_return true;
    }
  }
  co_return false;
}

io::Task<> Effects::launch_step(state::Effect effect) {
  const std::uint64_t epoch = leadership_epoch_;
  auto step = step_to_launch(*context_.replica.snapshot(), effect);
  std::vector<io::Event> launches;
  for (std::uint32_t rank = 0; step && rank < step->placement->shares.size() && epoch == leadership_epoch_; ++rank) {
    auto launching = launch_step_on_node(effect, rank, launches.emplace_back(context_.loop));
    if (rank == 0)
      co_await launching;  // it truncates the output files
    else
      io::spawn(std::move(launching));
  }
  for (const io::Event& each : launches) {
    auto waiting = each.wait(io::Deadline::never());
    std::ignore = co_await waiting;
  }
  if (epoch != leadership_epoch_) co_return;
  step = step_to_launch(*context_.replica.snapshot(), effect);
  if (step && step->killed_by != kNoVal32) {  // the signal may have overtaken the launch
    auto killing = propose(
        state::SignalStep{.job = step->job, .step = step->slot, .signal = state::kSigKill, .uid = step->killed_by});
    co_await killing;
  }
  auto closing = done(effect);
  co_await closing;
}

io::Task<> Effects::launch_step_on_node(state::Effect effect, std::uint32_t rank, io::Event launched) {
  auto launching =
      until_over(launch_gate_, effect, [&](unsigned attempt) { return launch_step_once(effect, rank, attempt); });
  co_await launching;
  launched.set({});
}

io::Task<Effects::Tried> Effects::launch_step_once(const state::Effect& effect, std::uint32_t rank, unsigned attempt) {
  const auto state = context_.replica.snapshot();
  const auto step = step_to_launch(*state, effect);
  if (!step || state->job(step->job)->state.completing() || std::ranges::binary_search(step->ended, rank))
    co_return Tried{.over = true};
  if (state->job(step->job)->state.suspended()) co_return Tried{};
  const model::Node& node = *state->node(step->placement->shares[rank].node);
  auto signing = worker_gate_.on_worker(step->request->user_id, [&, config = context_.config] {
    return signed_step_launch(context_, *config, *state, *step, rank == 0);
  });
  Result<io::SharedBytes> body = co_await signing;
  Result<Errc> code = body ? Result<Errc>() : fail(body.error());
  if (body) {
    auto sending = delivery_.order(node, wire::MsgType::REQUEST_LAUNCH_TASKS, std::move(*body), step->protocol_version);
    code = co_await sending;
  }
  if (!code) {
    log(Level::warn, "job.launch_retry",
        {{"job_id", step->job.v}, {"node", node.config.name}, {"attempt", attempt + 1}, {"error", code.error().text}});
    co_return Tried{};
  }
  if (code == Errc::success || code == Errc::node_step_exists) co_return Tried{.over = true};
  log(Level::warn, "step.launch_failed", {{"job_id", step->job.v}, {"step", step->slot}, {"error", errc_name(*code)}});
  auto ending = propose(state::EndStep{
      .job = step->job, .step = step->slot, .range_first = rank, .range_last = rank, .wait_status = 1 << 8});
  co_await ending;
  auto killing = propose(state::SignalStep{.job = step->job, .step = step->slot, .signal = state::kSigKill});
  co_await killing;
  co_return Tried{.over = true};
}

io::Task<> Effects::notify_swait(state::Effect effect) {
  const auto& notice = effect.as<state::effect::NotifyClient>();
  if (notice.step == kNoVal32) co_return;  // see state::release_swait()
  auto telling = delivery_.tell_client({notice.host, notice.port}, wire::MsgType::SRUN_STEPS_DRAINED, "", wire::v26_05,
                                       notice.uid);
  co_await telling;
  auto closing = done(effect);
  co_await closing;
}

}  // namespace flurm::ctld
