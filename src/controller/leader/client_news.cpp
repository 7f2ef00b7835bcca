// leader/client_news.cpp — what the leader tells the sruns and sallocs that wait. A part of Effects.
#include "io/worker.hpp"
#include "leader/effects.hpp"
#include "leader/remote_client.hpp"
#include "state/faulty_nodes.hpp"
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
    auto sending = delivery_.tell_client(client, message.type, std::move(message.body), version, job->request->user_id);
    co_await sending;
  }
  auto closing = done(effect);
  co_await closing;
}

io::Task<> Effects::grant_allocation(Effect effect) {
  const std::uint64_t epoch = leadership_epoch_;
  std::optional<io::Deadline> unreachable_until;
  for (unsigned attempt = 0; epoch == leadership_epoch_; ++attempt) {
    auto trying = grant_once(effect, unreachable_until);
    const bool is_over = co_await trying;
    if (is_over) {
      auto closing = done(effect);
      co_await closing;
      co_return;
    }
    auto pause = rest(backoff_ms(attempt));
    co_await pause;
  }
}

io::Task<bool> Effects::grant_once(const Effect& effect, std::optional<io::Deadline>& unreachable_until) {
  using Outcome = ClientContact::Outcome;
  constexpr std::uint64_t kUnreachableTimeouts = 6;
  const std::uint64_t epoch = leadership_epoch_;
  const auto state = context_.replica.snapshot();
  const auto job = state->jobs.get(effect.job.v);
  if (!job || job->next_step != 0) co_return true;
  const std::uint16_t version = client_version(job->request->client_version);
  Message message = message_of(*state, *job, effect, version);
  if (has_remote_client(*state, *job)) {
    auto packing = io::on_worker(context_.loop, [state, config = context_.config, job, version] {
      return pack_for_remote_client(*state, *config, component_allocations(*state, *job), bool(job->het), version);
    });
    message.body = co_await packing;
  }
  auto sending =
      clients_.send(job, effect.as<state::effect::NotifyClient>().port, message.type, std::move(message.body));
  Outcome outcome = co_await sending;
  // A client closes this port when it has the allocation, which it may have got in another way.
  const bool has_second_port = job->request->other_port != 0;
  if (outcome == Outcome::refused && has_second_port) {
    auto pinging = clients_.ping(job);
    outcome = co_await pinging;
  }
  if (outcome == Outcome::connected) co_return true;
  if (outcome == Outcome::not_sent) co_return false;
  if (job->state.ended()) co_return true;
  const bool may_have_it = effect.id < first_own_effect_ || state->format < state::kHandlesFaultyNodes;
  if (!has_second_port && may_have_it && outcome == Outcome::refused) co_return true;

  auto checking = clients_.reaches_nodes(job);
  if (const bool is_connected = co_await checking; !is_connected) {
    unreachable_until.reset();
    co_return false;
  }
  if (outcome == Outcome::unreachable) {
    if (!unreachable_until)
      unreachable_until = io::Deadline::in_ms(kUnreachableTimeouts * context_.config->msg_timeout * 1000);
    if (unreachable_until->left_ms() != 0) co_return false;
    if (!has_second_port && may_have_it) co_return true;
  }
  if (epoch != leadership_epoch_) co_return false;
  auto ending = clients_.end_unclaimed(job->id);
  co_return co_await ending;
}

}  // namespace flurm::ctld
