// leader/effects/prolog_launch.cpp — see prolog_launch.hpp.
#include "leader/effects/prolog_launch.hpp"

#include <algorithm>

#include "leader/jobs/defer_batch.hpp"
#include "leader/jobs/user_record.hpp"

namespace flurm::ctld {

io::Task<> PrologLaunch::run() {
  const auto& completed = effect_.as<state::effect::LaunchPrologs>().completed;
  std::vector<io::Event> launches;
  if (const auto job = job_in(*snapshot()); job && job->allocation)
    for (const model::NodeShare& share : job->allocation->shares)
      if (!std::ranges::binary_search(completed, share.node)) launches.push_back(fork(launch_on(share.node)));
  auto launching = wait_for_all(std::move(launches));
  co_await launching;
  co_await wait_for_prologs();
  co_await finish_if_open();
}

io::Task<> PrologLaunch::launch_on(model::NodeId node) {
  unsigned refusals = 0;
  Rejections rejections(*this, context_, delivery_);
  auto launching = repeat(services_.launch_gate, node,
                          [&](unsigned attempt) { return launch_once(node, attempt, refusals, rejections); });
  co_await launching;
}

io::Task<Result<io::SharedBytes>> PrologLaunch::sign_for_all(TimeS time, std::uint16_t version,
                                                             io::Task<Result<io::SharedBytes>> signing) {
  co_await signing_gate_.enter();
  Result<io::SharedBytes> body = request_.find(time, version);
  if (!*body) {
    body = co_await signing;
    if (body) request_.keep(time, version, *body);
  }
  signing_gate_.leave();
  co_return body;
}

io::Task<EffectTask::Next> PrologLaunch::launch_once(model::NodeId id, unsigned attempt, unsigned& refusals,
                                                     Rejections& rejections) {
  constexpr auto kType = wire::MsgType::REQUEST_LAUNCH_PROLOG;
  const auto state = snapshot();
  const auto job = active_job_in(*state);
  const model::Node* node = state->node(id);
  if (!job || !node) co_return kDone;
  std::uint16_t version = node_version(*node);
  // The node will speak to the client in the same version.
  if (job->request->x11 != 0 && job->request->client_version != 0)
    version = std::min(version, job->request->client_version);
  const TimeS made_at = credential_time(*state, refusals);
  auto signing = sign(kType, state, job, version, made_at);
  // A node may have seen the credential of an earlier attempt, and slurmd accepts none twice.
  if (attempt == 0) signing = sign_for_all(made_at, version, std::move(signing));
  Result<io::SharedBytes> body = co_await signing;
  if (!leads()) co_return kDone;
  Result<Errc> response = co_await send(*node, kType, std::move(body), version);
  retry_refusal(response, response == Errc::node_credential_revoked && refusals < kRefusalsMax, node->config.name,
                refusals);
  if (!response) {
    log_retry("job.prolog_retry", node->config.name, attempt, response.error());
    auto draining = rejections.drain_if_persistent(id, response.error().code);
    const bool has_script = job->request->batch && (!job->het || job->het->offset == 0);
    if (const bool is_drained = co_await draining; is_drained && has_script && awaits_prologs()) {
      co_await requeue_unstarted();
    }
    co_return kRetry;
  }
  // The node reports a prolog that fails. One that it cannot start makes the launch fail.
  if (*response != Errc::success)
    log(Level::error, "job.prolog_refused",
        {{"job_id", effect_.job.v}, {"node", node->config.name}, {"rc", static_cast<std::int32_t>(*response)}});
  if (*response != Errc::success && waits_for_prologs(context_, *job)) {  // No report will come.
    auto closing = propose(state::EffectsDone{.effects = {effect_.id}, .node = id});
    co_await closing;
  }
  co_return kDone;
}

}  // namespace flurm::ctld
