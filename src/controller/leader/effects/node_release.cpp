// leader/effects/node_release.cpp — see node_release.hpp.
#include "leader/effects/node_release.hpp"

#include "leader/effects/job_end.hpp"
#include "translate/launch.hpp"

namespace flurm::ctld {

io::Task<> NodeRelease::run() {
  const model::NodeId node = effect_.as<state::effect::LeaveNode>().node;
  auto releasing = repeat(services_.end_gate, node, [this](unsigned attempt) { return release_once(attempt); });
  co_await releasing;
  co_await finish_if_open();
}

/// A node that is down, or that the job has again, is left alone.
io::Task<EffectTask::Next> NodeRelease::release_once(unsigned attempt) {
  const auto state = snapshot();
  const auto job = job_in(*state);
  const auto& leave = effect_.as<state::effect::LeaveNode>();
  const model::Node* node = state->node(leave.node);
  if (!job || !node || node->base == model::NodeBase::down || node->asleep() ||
      (job->allocation && job->allocation->share_on(leave.node)))
    co_return kDone;
  wire::KillJob message = kill_job_message(*state, *job);
  message.nodes = node->config.name;
  // The node takes steps of the same run again when it is given back.
  if (leave.end == state::Effect::End::abort) message.start_time = {};
  const Result<Errc> response = co_await delivery_.order(*node, end_message_type(leave.end), message);
  if (!leads()) co_return kDone;
  if (response) {
    log(Level::info, "job.left_node", {{"job_id", effect_.job.v}, {"node", node->config.name}});
    co_return kDone;
  }
  log_retry("job.leave_retry", node->config.name, attempt, response.error());
  co_return kRetry;
}

io::Task<> abort_stray_job(ControllerContext& context, Delivery& delivery, model::NodeId id, JobId job) {
  const auto state = context.replica.snapshot();
  const model::Node* node = state->node(id);
  if (!node) co_return;
  wire::KillJob message;
  message.step_id.job_id = job;
  message.time = state->now;
  const Result<Errc> response = co_await delivery.order(*node, wire::MsgType::REQUEST_ABORT_JOB, message);
  if (!response)
    log(Level::warn, "job.abort_failed",
        {{"job_id", job.v}, {"node", node->config.name}, {"error", response.error().text}});
}

}  // namespace flurm::ctld
