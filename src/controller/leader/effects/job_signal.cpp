// leader/effects/job_signal.cpp — see job_signal.hpp.
#include "leader/effects/job_signal.hpp"

#include <algorithm>

#include "io/clock.hpp"
#include "state/jobs/retries.hpp"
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

/// This is twice the default of SlurmdTimeout. Without it, signals would pile up for a node that is never set DOWN.
constexpr std::uint64_t kSignalTimeoutMs = 600'000;

bool is_for_step(const Effect& effect) { return effect.is<SignalStep, TimeOutStep>(); }

/// Requires is_for_step().
const model::Step* signalled_step(const state::ClusterState& state, const Effect& effect) {
  return state.step(effect.job, effect.is<SignalStep>() ? effect.as<SignalStep>().step : effect.as<TimeOutStep>().step);
}

/// Other signals of a job are for its steps.
bool is_for_script(const Effect& effect) {
  return effect.is<SignalJob>() && (effect.as<SignalJob>().flags & (kill_flag::job_batch | kill_flag::full_job));
}

/// What was ordered before a run ended still reaches its processes, except a suspension, which would cost them
/// KillWait.
bool is_still_due(const Effect& effect, const model::Job& job) {
  if (job.state.running() || job.state.suspended()) return true;
  return job.state.completing() && !(effect.is<SuspendJob>() && !effect.as<SuspendJob>().resume);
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

std::vector<model::NodeId> JobSignal::nodes_to_signal(const state::ClusterState& state) const {
  std::vector<model::NodeId> nodes;
  if (is_for_step(effect_)) {
    const model::Step* step = signalled_step(state, effect_);
    if (!step || !step->running()) return {};
    const model::NodeId only = effect_.is<SignalStep>() ? effect_.as<SignalStep>().node : kNoVal32;
    for (const model::StepShare& share : step->placement->shares) {
      const model::Node* node = state.node(share.node);
      if (node && (only == kNoVal32 ? node->base != model::NodeBase::down : only == share.node))
        nodes.push_back(share.node);
    }
    return nodes;
  }
  const auto job = job_in(state);
  if (!job || !is_still_due(effect_, *job)) return {};
  if (is_for_script(effect_)) {
    if (const model::Node* host = state.node(job->batch_host)) nodes.push_back(host->id);
  } else if (job->allocation) {
    for (const model::NodeShare& share : job->allocation->shares) nodes.push_back(share.node);
  }
  return nodes;
}

io::Task<> JobSignal::run() {
  const std::vector<model::NodeId> nodes = nodes_to_signal(*snapshot());
  std::vector<io::Event> signals;
  signals.reserve(nodes.size());
  for (const model::NodeId node : nodes) signals.push_back(fork(signal_on(node)));
  // A new leader repeats an open effect on all nodes, also on those that have the signal. One unavailable node
  // therefore does not keep it open, and gets further attempts only while this controller leads.
  io::Deadline deadline = io::Deadline::never();
  if (nodes.size() > 1) {
    co_await wait_for_launch();
    deadline = io::Deadline::in_ms(std::uint64_t{context_.config->msg_timeout} * 1000);
  }
  auto signalling = wait_for_all(std::move(signals), deadline);
  co_await signalling;
  if (!leads()) co_return;
  co_await finish();
}

io::Task<> JobSignal::announce_stall(model::NodeId id) {
  const auto state = snapshot();
  const JobPtr job = job_in(*state);
  const model::Node* node = state->node(id);
  if (!job || !node || node->config.name != job->batch_host || !state::is_ending_for_stall(*job)) co_return;
  if (!effect_.is<SignalJob>() || effect_.created != job->recovery->stalled_at) co_return;
  wire::JobNotify message;
  message.step_id.job_id = job->id;
  message.message = "The job has stalled, and gets its --signal: " + job->recovery->evidence;
  const std::uint16_t version = node_version(*node);
  auto telling =
      delivery_.tell(node_address(*node), wire::MsgType::REQUEST_JOB_NOTIFY, codec::pack(message, version), version);
  co_await telling;
}

io::Task<> JobSignal::signal_on(model::NodeId node) {
  const io::Deadline deadline = io::Deadline::in_ms(kSignalTimeoutMs);
  const auto own = std::make_shared<const io::Event>(context_.loop);
  if (const auto before = std::exchange(latest_[{effect_.job, node}], own)) {
    std::ignore = co_await before->wait(io::Deadline::never());
  }
  if (!is_for_step(effect_)) {
    co_await wait_for_launch();
  }
  co_await announce_stall(node);
  auto signalling =
      repeat(services_.end_gate, node, [&](unsigned attempt) { return signal_once(node, attempt, deadline); });
  co_await signalling;
  if (latest_[{effect_.job, node}] == own) latest_.erase({effect_.job, node});
  own->set({});
}

io::Task<EffectTask::Next> JobSignal::signal_once(model::NodeId id, unsigned attempt, io::Deadline deadline) {
  const auto state = snapshot();
  const model::Job* job = state->job(effect_.job);
  if (job && !is_for_step(effect_) && job->restart_count != effect_.restart_count) job = nullptr;
  const model::Step* step = is_for_step(effect_) ? signalled_step(*state, effect_) : nullptr;
  const bool runs = job && (is_for_step(effect_) ? step && step->running() : is_still_due(effect_, *job));
  const model::Node* node = state->node(id);
  if (!runs || !node) co_return kDone;
  // The job's termination waits for this, so there is one attempt, and none on a node that it has left.
  if (job->state.completing() && (attempt > 0 || std::ranges::count(job->completing_nodes, id) == 0)) co_return kDone;
  if (attempt > 0 && (deadline.left_ms() == 0 || node->base == model::NodeBase::down)) {
    log(Level::warn, "job.signal_failed",
        {{"job_id", effect_.job.v}, {"node", node->config.name}, {"attempts", attempt}});
    co_return kDone;
  }
  const Result<Errc> response = co_await order_signal(delivery_, *node, *job, effect_, *state);
  if (response && *response != Errc::transition_state_no_update) co_return kDone;
  log(response ? Level::verbose : Level::warn, "job.signal_retry",
      {{"job_id", effect_.job.v},
       {"node", node->config.name},
       {"attempt", attempt + 1},
       {"error", response ? "the job has not started on the node yet" : response.error().text}});
  co_return kRetry;
}

}  // namespace flurm::ctld
