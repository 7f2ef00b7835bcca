// leader/effects/job_end.cpp — see job_end.hpp.
#include "leader/effects/job_end.hpp"

#include <algorithm>

#include "state/nodes/faulty_nodes.hpp"
#include "translate/launch.hpp"

namespace flurm::ctld {
namespace {

using state::Effect;

/// An epilog may take long. After this time the request is repeated, in case the node has lost it.
constexpr std::uint64_t kEpilogTimeoutMs = 30'000;
/// Lets a task that requeues its own job receive the response before it is signalled.
constexpr std::uint64_t kRequeueDelayMs = 200;
constexpr std::uint64_t kNotifyTimeoutMs = 1000, kNotifyPollMs = 10;

bool has_client_to_notify(const state::ClusterState& state, JobId job) {
  bool found = false;
  state.job_effects.for_each_from(std::uint64_t{job.v} << 32, [&](std::uint64_t key, const state::EffectPtr& effect) {
    if (key >> 32 != job.v) return false;
    found = effect->is<state::effect::NotifyClient>() &&
            effect->as<state::effect::NotifyClient>().news == Effect::News::ended;
    return !found;
  });
  return found;
}

}  // namespace

wire::MsgType end_message_type(Effect::End end) {
  switch (end) {
    case Effect::End::time_limit:
      return wire::MsgType::REQUEST_KILL_TIMELIMIT;
    case Effect::End::preempted:
      return wire::MsgType::REQUEST_KILL_PREEMPTED;
    case Effect::End::abort:
      return wire::MsgType::REQUEST_ABORT_JOB;
    default:
      return wire::MsgType::REQUEST_TERMINATE_JOB;
  }
}

io::Task<> JobEnd::run() {
  const auto job = job_in(*snapshot());
  if (!job || !job->state.completing()) {
    co_await finish_if_open();
    co_return;
  }
  if (job->state.has(model::job_flag::requeue) && job->failed_node.empty() && !job->preempt_time) {
    co_await rest(kRequeueDelayMs);
  }
  // An srun tells its user why its tasks died only if it learns of the cancellation first.
  const auto deadline = io::Deadline::in_ms(job->state.base == model::JobBase::cancelled ? kNotifyTimeoutMs : 0);
  while (leads() && deadline.left_ms() != 0 && has_client_to_notify(*snapshot(), job->id)) {
    co_await rest(kNotifyPollMs);
  }
  if (!leads()) co_return;
  for (const model::NodeId node : job->completing_nodes) fork(end_on(node));
}

io::Task<> JobEnd::end_on(model::NodeId node) {
  if (const auto found = signals_.find({effect_.job, node}); found != signals_.end()) {
    const auto last_signal = found->second;
    const auto deadline = io::Deadline::in_ms(std::uint64_t{context_.config->msg_timeout} * 1000);
    std::ignore = co_await last_signal->wait(deadline);
  }
  Rejections rejections(*this, context_, delivery_);
  auto ending = repeat(services_.end_gate, node, [&](unsigned attempt) { return end_once(node, attempt, rejections); });
  co_await ending;
}

io::Task<EffectTask::Next> JobEnd::end_once(model::NodeId id, unsigned attempt, Rejections& rejections) {
  const auto state = snapshot();
  const auto job = job_in(*state);
  const model::Node* node = state->node(id);
  if (!job || !node || !job->state.completing() ||
      std::ranges::find(job->completing_nodes, id) == job->completing_nodes.end())
    co_return kDone;
  const std::uint16_t version = node_version(*node);
  io::SharedBytes body = request_.find(state->now, version);
  if (!body) {
    wire::KillJob message = kill_job_message(*state, *job);
    // Only MUNGE credentials can be unsigned.
    if (!context_.config->epilog.empty() && context_.authenticator.plugin() == wire::AuthSection::munge)
      message.cred = epilog_cred(*state, *job, version);
    body = io::share(codec::pack(message, version));
    request_.keep(state->now, version, body);
  }
  const Effect::End end = effect_.as<state::effect::EndJob>().end;
  const Result<Errc> response = co_await delivery_.order(*node, end_message_type(end), std::move(body), version);
  const bool nothing_there = response && *response == Errc::kill_job_already_complete;
  // A job that never started need not wait for a node that cannot confirm it.
  const bool is_unstarted = job->state.has(model::job_flag::requeue) && !job->launched &&
                            job->failed_node.str() == node->config.name && node->has(model::node_flag::drain);
  const bool cannot_confirm = is_unstarted && !response && response.error().code == Errc::access_denied;
  if (nothing_there || cannot_confirm || (response && *response == Errc::success && end == Effect::End::abort)) {
    auto report = propose(state::NodeCleaned{.job = effect_.job, .node = id});
    co_await report;
    co_return kDone;
  }
  if (response) co_return Next{.delay_ms = kEpilogTimeoutMs};  // The node reports the end of its epilog.
  log_retry("job.end_retry", node->config.name, attempt, response.error());
  std::ignore = co_await rejections.drain_if_persistent(id, response.error().code);
  co_return kRetry;
}

}  // namespace flurm::ctld
