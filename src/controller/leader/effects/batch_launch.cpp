// leader/effects/batch_launch.cpp — see batch_launch.hpp.
#include "leader/effects/batch_launch.hpp"

#include "leader/jobs/changed_owner.hpp"
#include "leader/jobs/user_record.hpp"

namespace flurm::ctld {

io::Task<> BatchLaunch::run() {
  co_await wait_for_prologs();
  const auto job = job_in(*snapshot());
  const model::Node* node = job ? snapshot()->node(job->batch_host) : nullptr;
  auto launching =
      repeat(services_.launch_gate, node ? node->id : 0, [this](unsigned attempt) { return launch_once(attempt); });
  co_await launching;
}

io::Task<bool> BatchLaunch::stop_if_owner_changed(const state::ClusterState& state, const model::Job& job) {
  const std::optional<auth::User> user = context_.users.cached_by_uid(job.request->user_id);
  if (!user) co_return false;
  std::vector<state::Command> commands = stop_for_changed_owner(state, job, user->name);
  if (commands.empty()) co_return false;
  log(Level::warn, "job.owner_changed",
      {{"job_id", job.id.v}, {"uid", user->uid}, {"submitter", job.request->user_name.str()}, {"user", user->name}});
  for (state::Command& command : commands) {
    co_await propose(std::move(command));
  }
  co_return true;
}

io::Task<EffectTask::Next> BatchLaunch::launch_once(unsigned attempt) {
  constexpr auto kType = wire::MsgType::REQUEST_BATCH_JOB_LAUNCH;
  const auto state = snapshot();
  const auto job = active_job_in(*state);
  const model::Node* node = job ? state->node(job->batch_host) : nullptr;
  if (!node) {
    co_await finish_if_open();
    co_return kDone;
  }
  const std::uint16_t version = node_version(*node);
  const Result<io::SharedBytes> body = co_await sign(kType, state, job, version, credential_time(*state, refusals_));
  if (!leads()) co_return kDone;
  auto checking = stop_if_owner_changed(*state, *job);
  if (const bool is_stopped = co_await checking; is_stopped) co_return kRetry;  // The next attempt closes the effect.
  was_sent_ = was_sent_ || body.has_value();
  Result<Errc> response = co_await send(*node, kType, body, version);
  // This is how slurmd reports that it already has this launch.
  const bool may_be_repeated = is_inherited() || attempt > refusals_;
  if (response == Errc::duplicate_job_id && may_be_repeated && runs_slurmd(*node)) response = Errc::node_step_exists;
  const bool has_earlier_run = response == Errc::node_credential_revoked || response == Errc::duplicate_job_id;
  retry_refusal(response, has_earlier_run && attempt < kRefusalsMax, job->batch_host, refusals_);
  if (!response) {
    log_retry("job.launch_retry", job->batch_host, attempt, response.error());
    // Its time limit must not run out before it has started. As a pending job, it waits for the name service.
    if (!body && body.error().code == Errc::user_id_missing && !is_inherited() && !was_sent_) {
      auto requeuing = propose(state::RequeueJobs{.targets = {{.job = job->het ? job->het->leader() : job->id}},
                                                  .uid = context_.slurm_user,
                                                  .running_only = true,
                                                  .forced = true});
      co_await requeuing;
    }
    if (!body) co_return kRetry;
    auto draining = rejections_.drain_if_persistent(node->id, response.error().code);
    if (const bool is_drained = co_await draining; is_drained && !is_inherited() && !rejections_.may_have_arrived()) {
      co_await requeue_unstarted();
    }
    co_return kRetry;
  }
  // The node already has the job if an earlier response was lost.
  const Errc rc = *response == Errc::node_step_exists ? Errc::success : *response;
  if (rc != Errc::success)
    log(Level::error, "job.launch_refused",
        {{"job_id", effect_.job.v}, {"node", job->batch_host}, {"rc", static_cast<std::int32_t>(rc)}});
  if (rc == Errc::success) accepted_.insert({effect_.job, effect_.restart_count});
  auto report = propose(state::LaunchAnswered{
      .job = effect_.job, .restart_count = effect_.restart_count, .effect = effect_.id, .rc = rc});
  co_await report;
  accepted_.erase({effect_.job, effect_.restart_count});
  co_return kDone;
}

}  // namespace flurm::ctld
