// leader/client_news.cpp — what the leader tells the sruns and sallocs that wait. A part of Effects.
#include "io/worker.hpp"
#include "leader/effects.hpp"
#include "leader/remote_client.hpp"
#include "translate/allocation.hpp"
#include "translate/step.hpp"
#include "wire/msg/daemon_control.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/srun.hpp"

namespace flurm::ctld {
namespace {

using state::Effect;

/// NotifyClient::op of News::ended.
constexpr std::uint16_t kOutOfTime = 1;

struct Message {
  wire::MsgType type{};
  std::string body;
};

Message message_of(const state::ClusterState& state, const model::Job& job, const Effect& effect,
                   std::uint16_t version) {
  const auto& notice = effect.as<state::effect::NotifyClient>();
  const wire::StepId id = step_id(effect.job, notice.step);
  using News = Effect::News;
  switch (notice.news) {
    case News::started:
      if (job.het)
        return {wire::MsgType::RESPONSE_HET_JOB_ALLOCATION, codec::pack(component_allocations(state, job), version)};
      return {wire::MsgType::RESPONSE_RESOURCE_ALLOCATION, codec::pack(allocation_response(state, job), version)};
    case News::node_failed:
      return {wire::MsgType::SRUN_NODE_FAIL, codec::pack(wire::SrunNodeFail{id, notice.text}, version)};
    case News::step_missing:
      return {wire::MsgType::SRUN_STEP_MISSING, codec::pack(wire::SrunNodeFail{id, notice.text}, version)};
    case News::try_again: {
      wire::JobStepKill again;
      again.step_id = id;
      return {wire::MsgType::SRUN_STEP_SIGNAL, codec::pack(again, version)};
    }
    case News::suspended: {
      wire::Suspend suspend;
      suspend.step_id.job_id = effect.job;
      suspend.op = notice.op;
      return {wire::MsgType::SRUN_REQUEST_SUSPEND, codec::pack(suspend, version)};
    }
    case News::message: {
      wire::SrunUser words;
      words.step_id = id;
      words.msg = notice.text;
      return {wire::MsgType::SRUN_USER_MSG, codec::pack(words, version)};
    }
    default:
      return {wire::MsgType::SRUN_JOB_COMPLETE, codec::pack(id, version)};
  }
}

}  // namespace

io::Task<> Effects::tell_client(Effect effect) {
  const auto& notice = effect.as<state::effect::NotifyClient>();
  const auto state = context_.replica.snapshot();
  if (const auto job = state->jobs.get(effect.job.v)) {
    std::uint16_t version = client_version(job->request->client_version);
    const model::Step* step = notice.step == kNoVal32 ? nullptr : state->step(effect.job, notice.step);
    if (step && step->protocol_version) version = step->protocol_version;
    const rpc::Address client{.host = notice.host, .port = notice.port};
    if (notice.news == Effect::News::ended && notice.op == kOutOfTime) {
      wire::SrunTimeout why;
      why.step_id = step_id(effect.job, notice.step);
      why.timeout = job->end_time;
      auto telling = delivery_.tell_client(client, wire::MsgType::SRUN_TIMEOUT, codec::pack(why, version), version,
                                           job->request->user_id);
      co_await telling;
    }
    Message message = message_of(*state, *job, effect, version);
    if (notice.news == Effect::News::started && has_remote_client(*state, *job)) {
      auto packing = io::on_worker(context_.loop, [state, config = context_.config, job, version] {
        return pack_for_remote_client(*state, *config, component_allocations(*state, *job), bool(job->het), version);
      });
      message.body = co_await packing;
    }
    auto sending = delivery_.tell_client(client, message.type, std::move(message.body), version, job->request->user_id);
    co_await sending;
  }
  auto closing = done(effect);
  co_await closing;
}

}  // namespace flurm::ctld
