// leader/signals.cpp — the part of Effects that brings signals, suspensions and the time limits of steps to nodes.
//
// The user was told that it is done, so it is repeated for a node that is away or still runs the job's prolog. Those of
// one job reach a node in the order in which they were given: a SIGCONT must not pass its SIGSTOP. Other nodes do not
// wait for it.
#include "io/clock.hpp"
#include "io/timer.hpp"
#include "leader/effects.hpp"
#include "translate/launch.hpp"
#include "translate/step.hpp"
#include "wire/msg/daemon_control.hpp"
#include "wire/msg/job_control.hpp"

namespace flurm::ctld {
namespace {

using state::Effect;
using state::effect::SignalJob;
using state::effect::SignalStep;
using state::effect::SuspendJob;
using state::effect::TimeOutStep;

/// Signals and suspensions of a job whose launch is still under way look again after this.
constexpr std::uint64_t kLaunchPollMs = 50;
/// Twice the default of SlurmdTimeout. Without an end, signals for a node that is never declared down would pile up.
constexpr std::uint64_t kSignalPatienceMs = 600'000;

bool is_for_step(const Effect& effect) { return effect.is<SignalStep, TimeOutStep>(); }

/// Requires is_for_step().
const model::Step* signalled_step(const state::ClusterState& state, const Effect& effect) {
  return state.step(effect.job, effect.is<SignalStep>() ? effect.as<SignalStep>().step : effect.as<TimeOutStep>().step);
}

/// Other signals of a job are for its steps.
bool is_for_script(const Effect& effect) {
  return effect.is<SignalJob>() && (effect.as<SignalJob>().flags & (kill_flag::job_batch | kill_flag::full_job));
}

io::Task<Result<Errc>> order_signal(Delivery& delivery, const model::Node& node, const model::Job& job,
                                    const Effect& effect, const state::ClusterState& state) {
  if (const auto* suspend = std::get_if<SuspendJob>(&effect.action)) {
    wire::SuspendInt message;
    message.step_id.job_id = effect.job;
    message.op = suspend->resume;
    return delivery.order(node, wire::MsgType::REQUEST_SUSPEND_INT, message);
  }
  if (const auto* timeout = std::get_if<TimeOutStep>(&effect.action)) {
    const wire::KillJob message = kill_step_message(job, step_id(effect.job, timeout->step), io::now());
    return delivery.order(node, wire::MsgType::REQUEST_KILL_TIMELIMIT, message);
  }
  wire::CancelTasks message;
  if (const auto* to_step = std::get_if<SignalStep>(&effect.action)) {
    message.signal = to_step->signal;
    message.step_id = step_id(effect.job, to_step->step);
    if (const model::Step* step = signalled_step(state, effect);
        step && step->request->flags & model::step_flag::no_signal_failure)
      message.flags = kill_flag::no_sig_fail;
    const auto type = to_step->terminate ? wire::MsgType::REQUEST_TERMINATE_TASKS : wire::MsgType::REQUEST_SIGNAL_TASKS;
    return delivery.order(node, type, message);
  }
  const auto [signal, flags] = effect.as<SignalJob>();
  message.signal = signal;
  message.step_id.job_id = effect.job;
  message.step_id.step_id = is_for_script(effect) ? kBatchStep : kNoVal32;
  message.flags = is_for_script(effect) || flags & kill_flag::steps_only ? flags : kill_flag::steps_only;
  return delivery.order(node, wire::MsgType::REQUEST_SIGNAL_TASKS, message);
}

}  // namespace

/// None when what it is for runs no more.
std::vector<model::NodeId> Effects::nodes_to_signal(const state::ClusterState& state, const Effect& effect) {
  std::vector<model::NodeId> nodes;
  if (is_for_step(effect)) {
    const model::Step* step = signalled_step(state, effect);
    if (!step || !step->running()) return {};
    const model::NodeId only = effect.is<SignalStep>() ? effect.as<SignalStep>().node : kNoVal32;
    for (const model::StepShare& share : step->placement->shares) {
      const model::Node* node = state.node(share.node);
      if (node && (only == kNoVal32 ? node->base != model::NodeBase::down : only == share.node))
        nodes.push_back(share.node);
    }
    return nodes;
  }
  const auto job = job_of(state, effect);
  if (!job || !(job->state.running() || job->state.suspended())) return {};
  if (!is_for_script(effect)) return nodes_of(*job);
  if (const model::Node* host = state.node(job->batch_host)) nodes.push_back(host->id);
  return nodes;
}

io::Task<> Effects::launched(Effect effect) {
  const std::uint64_t epoch = leadership_epoch_;
  while (epoch == leadership_epoch_) {
    const auto state = context_.replica.snapshot();
    const auto job = job_of(*state, effect);
    if (!job || job->launched || job->state.completing()) co_return;
    bool is_ordered = false;
    state->job_effects.for_each_from(std::uint64_t{effect.job.v} << 32,
                                     [&](std::uint64_t, const state::EffectPtr& other) {
                                       is_ordered = other->job == effect.job && other->is<state::effect::LaunchBatch>();
                                       return other->job == effect.job && !is_ordered;
                                     });
    if (!is_ordered) co_return;
    auto pause = io::sleep(context_.loop, kLaunchPollMs);
    co_await pause;
  }
}

io::Task<> Effects::signal(Effect effect) {
  const std::uint64_t epoch = leadership_epoch_;
  std::vector<io::Event> told;
  for (const model::NodeId node : nodes_to_signal(*context_.replica.snapshot(), effect))
    io::spawn(signal_on_node(effect, node, told.emplace_back(context_.loop)));
  // A new leader begins an open effect again on all nodes, also on those that have the signal. So one node that is away
  // does not keep it open; then it is repeated for that node only while this controller leads.
  io::Deadline patience = io::Deadline::never();
  if (told.size() > 1) {
    auto launch = launched(effect);
    co_await launch;
    patience = io::Deadline::in_ms(std::uint64_t{context_.config->msg_timeout} * 1000);
  }
  for (const io::Event& one : told) {
    auto waiting = one.wait(patience);
    (void)co_await waiting;
  }
  if (epoch != leadership_epoch_) co_return;
  auto closing = done(effect);
  co_await closing;
}

io::Task<> Effects::signal_on_node(Effect effect, model::NodeId node, io::Event told) {
  const std::uint64_t epoch = leadership_epoch_;
  const io::Deadline deadline = io::Deadline::in_ms(kSignalPatienceMs);
  const auto own = std::make_shared<const io::Event>(context_.loop);
  if (const auto before = std::exchange(last_signals_[{effect.job, node}], own)) {
    auto waiting = before->wait(io::Deadline::never());
    (void)co_await waiting;
  }
  if (!is_for_step(effect) && epoch == leadership_epoch_) {
    auto launch = launched(effect);
    co_await launch;
  }
  if (epoch == leadership_epoch_) {
    auto signalling =
        until_over(end_gate_, effect, [&](unsigned attempt) { return signal_once(effect, node, attempt, deadline); });
    co_await signalling;
  }
  if (last_signals_[{effect.job, node}] == own) last_signals_.erase({effect.job, node});
  own->set({});
  told.set({});
}

io::Task<Effects::Tried> Effects::signal_once(const Effect& effect, model::NodeId id, unsigned attempt,
                                              io::Deadline deadline) {
  const auto state = context_.replica.snapshot();
  const model::Job* job = state->job(effect.job);
  if (job && !is_for_step(effect) && job->restart_count != effect.restart_count) job = nullptr;
  const model::Step* step = is_for_step(effect) ? signalled_step(*state, effect) : nullptr;
  const bool runs =
      job && (is_for_step(effect) ? step && step->running() : job->state.running() || job->state.suspended());
  const model::Node* node = state->node(id);
  if (!runs || !node) co_return Tried{.over = true};
  if (attempt > 0 && (deadline.left_ms() == 0 || node->base == model::NodeBase::down)) {
    log(Level::warn, "job.signal_failed",
        {{"job_id", effect.job.v}, {"node", node->config.name}, {"attempts", attempt}});
    co_return Tried{.over = true};
  }
  auto ordering = order_signal(delivery_, *node, *job, effect, *state);
  const Result<Errc> answered = co_await ordering;
  if (answered && *answered != Errc::transition_state_no_update) co_return Tried{.over = true};
  log(answered ? Level::verbose : Level::warn, "job.signal_retry",
      {{"job_id", effect.job.v},
       {"node", node->config.name},
       {"attempt", attempt + 1},
       {"error", answered ? "the job has not started on the node yet" : answered.error().text}});
  co_return Tried{};
}

}  // namespace flurm::ctld
