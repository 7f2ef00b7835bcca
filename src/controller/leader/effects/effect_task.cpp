// leader/effects/effect_task.cpp — see effect_task.hpp.
#include "leader/effects/effect_task.hpp"

#include <utility>

#include "base/debug_flags.hpp"
#include "io/await.hpp"
#include "io/timer.hpp"
#include "leader/programs/child.hpp"

namespace flurm::ctld {
namespace {

io::Task<> run_part([[maybe_unused]] std::shared_ptr<EffectTask> owner, io::Task<> part, io::Event ended) {
  co_await part;
  ended.set({});
}

std::uint32_t user_of(const state::ClusterState& state, JobId id) {
  const model::Job* job = state.job(id);
  return job ? job->request->user_id : 0;
}

}  // namespace

const EffectTask::Next EffectTask::kDone{.is_done = true}, EffectTask::kRetry{};

io::Event EffectTask::fork(io::Task<> part) {
  io::Event ended(context_.loop);
  io::spawn(run_part(shared_from_this(), std::move(part), ended));
  return ended;
}

EffectTask::JobPtr EffectTask::job_in(const state::ClusterState& state) const {
  auto job = state.jobs.get(effect_.job.v);
  return job && job->restart_count == effect_.restart_count && state.effects.find(effect_.id) ? job : nullptr;
}

EffectTask::JobPtr EffectTask::active_job_in(const state::ClusterState& state) const {
  auto job = job_in(state);
  return job && (job->state.running() || job->state.suspended()) ? job : nullptr;
}

io::Task<> EffectTask::schedule_after(io::Task<Result<state::Reply>> proposal) {
  const Result<state::Reply> reply = co_await proposal;
  if (!reply) log(Level::warn, "effect.not_committed", {{"error", reply.error().text}});
  services_.scheduler.request();
}

io::Task<> EffectTask::finish_if_open() {
  if (!leads() || !is_open()) co_return;
  co_await finish();
}

io::Task<> EffectTask::rest(std::uint64_t ms) {
  if (!services_.leads) co_return;  // Nothing would end the pause.
  co_await services_.pauses.rest(ms);
}

io::Task<> EffectTask::repeat(RequestGate& gate, model::NodeId node,
                              std::function<io::Task<Next>(unsigned)> attempt_once) {
  const std::uint32_t user = user_of(*snapshot(), effect_.job);
  for (unsigned attempt = 0; leads(); ++attempt) {
    co_await gate.enter(user, node);
    Next next = kDone;
    bool has_place = true;
    if (leads()) {
      // Orders to a dead rack must not keep the user's other orders waiting for their timeout.
      io::Timer overdue(context_.loop, [&] {
        if (!delivery_.has_backlog() && std::exchange(has_place, false)) gate.leave_cluster(user);
      });
      overdue.start(PatientGate::kOverdueMs, PatientGate::kOverdueMs);
      next = co_await attempt_once(attempt);
    }
    if (has_place) gate.leave_cluster(user);
    gate.leave_node(user, node);
    if (next.is_done) co_return;
    auto pause = next.delay_ms != 0 ? rest(next.delay_ms) : back_off(attempt);
    co_await pause;
  }
}

io::Task<> EffectTask::wait_for_all(std::vector<io::Event> events, io::Deadline deadline) {
  for (const io::Event& event : events) {
    std::ignore = co_await event.wait(deadline);
  }
}

io::Task<> EffectTask::wait_for_launch() {
  constexpr std::uint64_t kLaunchPollMs = 50;
  while (leads()) {
    const auto state = snapshot();
    const auto job = job_in(*state);
    if (!job || job->launched || job->state.completing()) co_return;
    bool is_launching = false;
    state->job_effects.for_each_from(
        std::uint64_t{effect_.job.v} << 32, [&](std::uint64_t, const state::EffectPtr& other) {
          is_launching = other->job == effect_.job && other->is<state::effect::LaunchBatch>();
          return other->job == effect_.job && !is_launching;
        });
    if (!is_launching) co_return;
    co_await io::sleep(context_.loop, kLaunchPollMs);
  }
}

io::Task<Result<Errc>> EffectTask::send(const model::Node& node, wire::MsgType type, Result<io::SharedBytes> body,
                                        std::uint16_t version) {
  if (!body) co_return fail(body.error());
  co_return co_await delivery_.order(node, type, std::move(*body), version);
}

void EffectTask::log_retry(std::string_view event, const std::string& node, unsigned attempt,
                           const Error& error) const {
  log(Level::warn, event, {{"job_id", effect_.job.v}, {"node", node}, {"attempt", attempt + 1}, {"error", error.text}});
}

io::Task<Result<int>> EffectTask::run_program(exec::SpawnSpec spec, std::int64_t timeout_ms) {
  FLURM_AWAIT(const pid_t started, start_child(context_.loop, spec));
  FLURM_TRACE("script.started", {"program", spec.program}, {"pid", started});
  co_return co_await wait_for_program(started, timeout_ms);
}

io::Task<Result<int>> EffectTask::wait_for_program(pid_t pid, std::int64_t timeout_ms) {
  auto waiting = child_ended(services_.pauses, pid, static_cast<std::uint64_t>(timeout_ms), [this] { return leads(); });
  const Result<int> status = co_await waiting;
  if (status) FLURM_TRACE("script.ended", {"pid", pid}, {"status", *status});
  co_return status;
}

}  // namespace flurm::ctld
