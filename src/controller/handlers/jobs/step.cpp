// handlers/jobs/step.cpp — srun asks for steps; nodes report their ends; users signal, see and change them.
#include <algorithm>

#include "auth/authenticator.hpp"
#include "handlers/access/job_rights.hpp"
#include "handlers/audit/request_audit.hpp"
#include "handlers/context/handlers.hpp"
#include "handlers/jobs/step_signals.hpp"
#include "handlers/nodes/node_addresses.hpp"
#include "io/await.hpp"
#include "io/clock.hpp"
#include "io/worker.hpp"
#include "leader/jobs/user_record.hpp"
#include "model/bounds.hpp"
#include "model/tres_words.hpp"
#include "state/nodes/node_selection.hpp"
#include "translate/async_launch.hpp"
#include "translate/job_request.hpp"
#include "translate/step.hpp"
#include "translate/usage.hpp"
#include "wire/end_delay.hpp"
#include "wire/msg/job_complete.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/return_code.hpp"
#include "wire/msg/srun.hpp"

namespace flurm::ctld {
namespace {

using model::Job;

/// Controllers may place steps of one job in each other's way; at every try those of one of them pass.
constexpr unsigned kPlaceTries = 200;

const Job* named_job(const state::ClusterState& state, const wire::StepId& id, std::uint32_t array_task) {
  return array_task == kNoVal32 ? state.job(id.job_id) : state.array_task(id.job_id, array_task);
}

bool out_of_time(const state::ClusterState& state, const Job& job, TimeS now) {
  std::uint32_t minutes = state.settings.over_time_limit;
  const model::Partition* partition = state.partition(job.partition);
  if (partition && partition->over_time_limit != kNoVal16) minutes = partition->over_time_limit;
  return minutes != kInfinite16 && job.end_time + std::int64_t{minutes} * 60 <= now;
}

/// Errors: pathname_too_long. The texts go into the state, and most of them into accounting.
Result<void> check_step_texts(const wire::JobStepCreateRequest& r) {
  for (const std::string* text : {&r.host, &r.name, &r.network, &r.features, &r.cpus_per_tres, &r.mem_per_tres,
                                  &r.tres_per_step, &r.tres_per_node, &r.tres_per_socket, &r.tres_per_task})
    FLURM_TRY_VOID(model::check_length("step name, host, network, constraint or TRES list", *text, 1024));
  for (const std::string* text : {&r.container, &r.container_id, &r.container_type, &r.cwd, &r.std_in, &r.std_out,
                                  &r.std_err, &r.exc_nodes, &r.step_het_grps, &r.tres_bind, &r.tres_freq})
    FLURM_TRY_VOID(model::check_length("step path or option", *text, model::kTextBytesMax));
  // The kernel lets a command line be longer than the others, and a list may name the node of each task.
  for (const std::string* text : {&r.submit_line, &r.node_list})
    FLURM_TRY_VOID(model::check_length("step command line or node list", *text, 4 * model::kTextBytesMax));
  return {};
}

/// Whether the job takes steps from this user now. Source: slurm 22.05 src/slurmctld/step_mgr.c step_create().
Result<void> takes_steps(const Controller& c, const state::ClusterState& state, const Job& job,
                         const wire::JobStepCreateRequest& request) {
  if (request.user_id != job.request->user_id) return fail(Errc::access_denied);
  if (job.state.suspended()) return fail(Errc::disabled);
  if (job.state.pending()) return fail(Errc::duplicate_job_id);
  if (!job.state.running() || !job.allocation || out_of_time(state, job, io::now())) return fail(Errc::already_done);
  FLURM_TRY_VOID(check_step_texts(request));
  if (request.flags & model::step_flag::interactive) return {};
  if (!request.exc_nodes.empty() && !state::knows_hosts(state, request.exc_nodes)) return fail(Errc::invalid_node_name);
  if (job.next_step >= std::min(c.config->max_step_cnt, model::kStepNumberMax))
    return fail(Errc::step_limit, "the job has reached the step limit ({} steps)", job.next_step);
  const model::Partition* partition = state.partition(job.partition);
  if (partition && c.config->enforce_part_limits && request.time_limit != kNoVal32 &&
      request.time_limit != kInfinite32 && request.time_limit > partition->max_time)
    return fail(Errc::invalid_time_limit);
  if (job.next_step == 0)
    for (const model::NodeShare& share : job.allocation->shares)
      if (state.node(share.node)->has(model::node_flag::no_respond))
        return fail(Errc::nodes_busy, "an allocated node is not responding");
  return {};
}

/// The command that creates the step as things are. Errors: of takes_steps() and sched::place_step().
Result<state::CreateStep> placed(const Controller& c, const state::ClusterState& state, const Job& job,
                                 const wire::JobStepCreateRequest& request, std::uint16_t client_version) {
  FLURM_TRY_VOID(takes_steps(c, state, job, request));
  state::CreateStep command{.job = job.id,
                            .restart_count = job.restart_count,
                            .slot = request.step_id.step_id,
                            .request = step_request(request, job),
                            .placement = {},
                            .nodes = {},
                            .protocol_version = 0};
  if (request.step_id.step_het_comp != kNoVal32) {
    wire::StepId id = request.step_id;
    if (id.step_id == kNoVal32) id.step_id = job.next_step;  // the others of the step will name it
    command.slot = slot_of(id);
    if (model::component_of_slot(command.slot) == kNoVal32)
      return fail(Errc::not_supported, "unsupported heterogeneous step component {}", id.step_het_comp);
  } else if (command.slot != kNoVal32 && command.slot > model::kStepNumberMax) {
    return fail(Errc::duplicate_step_id, "{}", command.slot);
  }
  return with_placement(state, job, std::move(command), client_version);
}

/// Creates the step, or lines it up. Errors: as placed(); nodes_busy: it is to wait.
io::Task<Result<std::uint32_t>> create(Controller& c, JobId id, wire::JobStepCreateRequest request,
                                       std::uint16_t version) {
  bool in_line = false, lines_up = false;
  // A suspended job answers "disabled". Its resume wakes the srun, which would otherwise sleep for a minute or more.
  const auto may_wait = [](Errc code) { return may_come_later(code) || code == Errc::disabled; };
  const StepRounds::Decide decide = [&](const state::ClusterState& state) -> Result<state::Command> {
    const Job* job = state.job(id);
    if (!job) return fail(Errc::invalid_job_id);
    Result<state::CreateStep> command = placed(c, state, *job, request, version);
    lines_up = !command;
    if (command) return std::move(*command);
    if (!may_wait(command.error().code) || in_line || request.host.empty() || request.port == 0)
      return std::unexpected(command.error());
    return state::QueueStep{.job = id, .restart_count = job->restart_count, .request = step_request(request, *job)};
  };
  for (unsigned tries = 0; tries < kPlaceTries; ++tries) {
    FLURM_AWAIT(const state::Reply reply, c.step_rounds.propose(id, decide));
    if (lines_up) {
      in_line = true;  // a step may have ended before it stood in line: once more
      continue;
    }
    if (reply.code == Errc::success) co_return reply.step;
    const bool overtaken = reply.code == Errc::duplicate_step_id && request.step_id.step_id == kNoVal32;
    if (!may_wait(reply.code) && !overtaken) co_return fail(reply.code, "{}", reply.text);
  }
  co_return fail(Errc::nodes_busy, "the places of {} tries were taken", kPlaceTries);
}

/// What srun is told of its new step; for a worker. Errors: of signing.
Result<Answer> step_granted(Controller& c, const conf::Config& config, const state::ClusterState& state, const Job& job,
                            const model::Step& step, TimeS now) {
  const std::uint16_t version = step.protocol_version;
  wire::JobStepCreateResponse response = step_created(state, config, job, step);
  wire::Cred cred = step_cred(state, job, step, user_record(c.users, job, config.launch_params), now);
  cred.signed_bytes = wire::pack_cred_body(cred, version);
  FLURM_TRY(cred.signature, c.authenticator.sign(cred));
  response.cred = std::move(cred);
  if (response.step_layout && version >= wire::v23_11 && needs_addresses(state, step.nodes)) {
    if (Result<std::string> told = address_credential(state, step.nodes, c.authenticator, version))
      response.step_layout->network_alias = std::move(*told);
  }
  Answer out = rpc::Reply::of(wire::MsgType::RESPONSE_JOB_STEP_CREATE, response, version);
  out.version = version;
  return out;
}

/// Errors: as placed() and async_parameters().
Result<state::QueueStep> queued_step(const Controller& c, JobId id, const wire::JobStepCreateRequest& request) {
  const auto state = c.replica.snapshot();
  const Job& job = *state->job(id);
  if (const auto now = placed(c, *state, job, request, wire::v26_05); !now && !may_come_later(now.error().code))
    return fail(now.error().code);
  state::QueueStep command{.job = id, .restart_count = job.restart_count, .request = step_request(request, job)};
  command.request.port = 0;
  FLURM_TRY(command.request.launch, async_parameters(*state, *c.config, job, request));
  return command;
}

/// A credential without the user's name and groups would fail on a node that cannot look them up either.
io::Task<Result<void>> look_up_owner(Controller& c, JobId id) {
  const auto job = c.replica.snapshot()->jobs.get(id.v);
  if (c.users.has_current_user(job->request->user_id) && c.users.has_cached_groups(job->request->user_id))
    co_return Result<void>{};
  auto lookup =
      io::on_worker(c.loop, [&c, job, config = c.config] { return look_up_for_launch(c.users, *job, *config); });
  co_return co_await lookup;
}

io::Task<Answer> submit_async_step(Controller& c, const Call& call, Result<state::QueueStep> command) {
  if (!command && command.error().text.empty()) co_return error_answer(call, command.error());
  if (!command)
    co_return answer(call, wire::MsgType::RESPONSE_SLURM_RC_MSG,
                     wire::ReturnCode2{static_cast<std::uint32_t>(command.error().code), command.error().text});
  const Result<state::Reply> reply = co_await c.replica.propose(std::move(*command));
  if (!reply) co_return error_answer(call, reply.error());
  if (reply->code != Errc::success) co_return rc_answer(call, public_code(reply->code));
  co_return answer(call, wire::MsgType::RESPONSE_JOB_STEP_CREATE,
                   wire::JobStepCreateResponse{.step_id = step_id(reply->job, reply->step),
                                               .state = static_cast<std::uint32_t>(model::JobBase::pending)});
}

}  // namespace

io::Task<Answer> create_step(Controller& c, Call call) {
  const auto* asked = call.as<wire::JobStepCreateRequest>();
  if (!asked) co_return rc_answer(call, Errc::communications_receive);
  wire::JobStepCreateRequest request = *asked;
  if (request.user_id == as_authenticated) request.user_id = call.uid;
  if (call.uid != 0 && call.uid != request.user_id) co_return rc_answer(call, Errc::user_id_missing);
  JobId id{0};
  {
    const auto snapshot = c.replica.snapshot();
    const Job* job = named_job(*snapshot, request.step_id, request.array_task_id);
    if (!job) co_return rc_answer(call, Errc::invalid_job_id);
    if (!permits(c, call, Action::use_allocation, *job)) co_return rc_answer(call, Errc::access_denied);
    id = job->id;
  }
  for (const auto& checked :
       {model::check_tres_binding(request.tres_bind), model::check_tres_frequency(request.tres_freq),
        model::check_tres_per_task(request.tres_per_task)})
    if (!checked) co_return error_answer(call, checked.error());
  if (request.flags & model::step_flag::async) {
    co_return co_await submit_async_step(c, call, queued_step(c, id, request));
  }
  if (const Result<void> known = co_await look_up_owner(c, id); !known) {
    log(Level::verbose, "step.refused", {{"job_id", id.v}, {"error", errc_name(Errc::eagain)}, {"text", known.error().text}});
    co_return rc_answer(call, Errc::eagain);  // srun tries again
  }
  const Result<std::uint32_t> number = co_await create(c, id, std::move(request), call.version);
  if (!number) {
    log(Level::verbose, "step.refused",
        {{"job_id", id.v}, {"error", errc_name(number.error().code)}, {"text", number.error().text}});
    if (number.error().code == Errc::invalid_gres)  // the code alone does not say which
      co_return answer(call, wire::MsgType::RESPONSE_SLURM_RC_MSG,
                       wire::ReturnCode2{static_cast<std::uint32_t>(Errc::invalid_gres), number.error().text});
    co_return error_answer(call, number.error());
  }
  const auto snapshot = c.replica.snapshot();
  const auto job = snapshot->jobs.get(id.v);
  const auto step = snapshot->steps.get(state::step_key(id, *number));
  if (!job || !step) co_return rc_answer(call, Errc::already_done);
  auto work = io::on_worker(c.loop, [&, config = c.config, now = credential_time(*snapshot)] {
    Result<Answer> made = step_granted(c, *config, *snapshot, *job, *step, now);
    if (made && call.request.seal_answer) call.request.seal_answer(*made);
    return made;
  });
  Result<Answer> granted = co_await work;
  if (!granted) {
    log(Level::error, "step.no_credential", {{"job_id", id.v}, {"error", granted.error().text}});
    auto ending =
        c.replica.propose(state::EndStep{.job = id,
                                         .step = *number,
                                         .range_first = 0,
                                         .range_last = static_cast<std::uint32_t>(step->placement->shares.size() - 1),
                                         .wait_status = 0});
    (void)co_await ending;
    co_return rc_answer(call, Errc::invalid_job_credential);
  }
  log(Level::verbose, "step.created", {{"job_id", id.v}, {"step", *number}, {"nodes", step->nodes}});
  co_return std::move(*granted);
}

io::Task<Answer> await_steps(Controller& c, Call call) {
  constexpr std::size_t kHostMax = 255;
  const auto* request = call.as<wire::StepsSubscription>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  const auto job = c.replica.snapshot()->jobs.get(request->step_id.job_id.v);
  if (!job) co_return rc_answer(call, Errc::invalid_job_id);
  const std::uint32_t uid = request->step_id.step_id;
  if (!c.may(uid, Action::use_allocation, policy::target_of(*job))) co_return rc_answer(call, Errc::user_id_missing);
  if (request->host.empty() || request->host.size() > kHostMax || request->port == 0)
    co_return rc_answer(call, Errc::invalid_node_name);
  auto proposal =
      c.replica.propose(state::AwaitSteps{.job = job->id, .host = request->host, .port = request->port, .uid = uid});
  const Result<state::Reply> reply = co_await proposal;
  co_return reply ? rc_answer(call, public_code(reply->code)) : Answer::none();
}

io::Task<Answer> complete_step(Controller& c, Call call) {
  const auto* report = call.as<wire::StepComplete>();
  if (!report) co_return rc_answer(call, Errc::communications_receive);
  const JobId id = report->step_id.job_id;
  {
    const auto snapshot = c.replica.snapshot();
    const Job* job = snapshot->job(id);
    if (!job) co_return rc_answer(call, Errc::invalid_job_id);
    if (!permits(c, call, Action::use_allocation, *job)) co_return rc_answer(call, Errc::user_id_missing);
  }
  auto proposal = c.replica.propose(state::EndStep{.job = id,
                                                   .step = slot_of(report->step_id),
                                                   .range_first = report->range_first,
                                                   .range_last = report->range_last,
                                                   .wait_status = report->step_rc,
                                                   .usage = step_usage(report->jobacct),
                                                   .ended_at = wire::delayed_end(report->jobacct, io::now())});
  const Result<state::Reply> reply = co_await proposal;
  if (!reply) co_return Answer::none();
  log(Level::verbose, "step.complete",
      {{"job_id", id.v},
       {"step", report->step_id.step_id},
       {"first", report->range_first},
       {"last", report->range_last},
       {"wait_status", report->step_rc},
       {"rc", errc_name(reply->code)}});
  co_return rc_answer(call, public_code(reply->code));
}

io::Task<Answer> cancel_step(Controller& c, Call call) {
  const auto* request = call.as<wire::JobStepKill>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  const wire::StepId id = request->step_id;
  std::optional<RecentStepKills::Kill> kill;
  {
    const auto snapshot = c.replica.snapshot();
    const Job* job = snapshot->job(id.job_id);
    if (!job) co_return rc_answer(call, Errc::invalid_job_id);
    const Action needed = id.step_id == kNoVal32 ? Action::manage_job : Action::use_allocation;
    if (!permits(c, call, needed, *job)) co_return rc_answer(call, Errc::user_id_missing);
    if (request->signal == state::kSigKill && request->flags == 0 && id.step_id != kNoVal32)
      kill = {id.job_id, job->restart_count, slot_of(id), call.uid};
  }
  if (kill && c.recent_step_kills.has(*kill)) {
    skip_audit(call.audit);
    co_return rc_answer(call, Errc::success);
  }
  const state::CancelJobs for_job{
      .targets = {{.job = id.job_id, .tasks = {}}}, .signal = request->signal, .flags = request->flags, .uid = call.uid};
  const state::SignalStep for_step{
      .job = id.job_id, .step = slot_of(id), .signal = request->signal, .flags = request->flags, .uid = call.uid};
  auto proposal = id.step_id == kNoVal32 ? c.replica.propose(attributed(call.audit, for_job))
                                         : propose_step_signal(c, call.audit, for_step);
  const Result<state::Reply> reply = co_await proposal;
  if (!reply) co_return error_answer(call, reply.error());
  log(Level::info, "step.kill",
      {{"job_id", id.job_id.v},
       {"step", id.step_id},
       {"signal", request->signal},
       {"uid", call.uid},
       {"rc", errc_name(reply->code)}});
  c.leader.schedule_soon();
  if (kill && reply->code == Errc::success) c.recent_step_kills.add(*kill);
  co_return rc_answer(call, public_code(reply->code));
}

io::Task<Answer> update_step(Controller& c, Call call) {
  const auto* request = call.as<wire::UpdateJobStep>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  {
    const auto snapshot = c.replica.snapshot();
    const Job* job = snapshot->job(request->step_id.job_id);
    if (!job) co_return rc_answer(call, Errc::invalid_job_id);
    if (!permits(c, call, Action::manage_job, *job)) co_return rc_answer(call, Errc::user_id_missing);
  }
  const state::UpdateStep command{
      .job = request->step_id.job_id, .step = slot_of(request->step_id), .time_limit = request->time_limit};
  const Result<state::Reply> reply = co_await c.replica.propose(attributed(call.audit, command));
  if (!reply) co_return error_answer(call, reply.error());
  co_return rc_answer(call, public_code(reply->code));
}

Answer step_layout_reply(Controller& c, const Call& call) {
  const auto* request = call.as<wire::StepId>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto snapshot = c.replica.snapshot();
  const Job* job = snapshot->job(request->job_id);
  if (!job) return rc_answer(call, Errc::invalid_job_id);
  if (!c.may(call.uid, Action::view_job, policy::target_of(*job))) return rc_answer(call, Errc::access_denied);
  if (job->state.pending()) return rc_answer(call, Errc::job_pending);
  if (job->state.finished()) return rc_answer(call, Errc::already_done);
  const model::Step* step = named_step(*snapshot, job->id, *request);
  wire::StepLayoutResponse response;
  if (step && step->running()) {
    response.step_layout = request->step_het_comp == kNoVal32 ? whole_layout(*snapshot, *step) : step_layout(*step);
  } else if (request->step_id == kBatchStep && job->request->batch) {
    response.step_layout = batch_layout(*job);
  } else {
    return rc_answer(call, Errc::invalid_job_id);
  }
  return answer(call, wire::MsgType::RESPONSE_STEP_LAYOUT, response);
}

io::Task<Answer> sbcast_credential(Controller& c, Call call) {
  const auto* request = call.as<wire::SelectedStep>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  const auto snapshot = c.replica.snapshot();
  const Job* found = named_job(*snapshot, request->step_id, request->array_task_id);
  if (const std::uint32_t offset = request->het_job_offset; found && found->het && offset != kNoVal32)
    found = offset < found->het->components.size() ? snapshot->job(found->het->components[offset]) : nullptr;
  if (!found) co_return rc_answer(call, Errc::invalid_job_id);
  const auto job = snapshot->jobs.get(found->id.v);
  if (job->state.pending()) co_return rc_answer(call, Errc::job_pending);
  if (job->state.finished() || !job->allocation) co_return rc_answer(call, Errc::already_done);
  if (!permits(c, call, Action::use_allocation, *job)) co_return rc_answer(call, Errc::user_id_missing);
  std::uint32_t number = job->next_step;
  std::string nodes = job->allocation->nodes;
  if (request->step_id.step_id != kNoVal32) {
    const model::Step* step = named_step(*snapshot, job->id, request->step_id);
    if (!step || !step->running()) co_return rc_answer(call, Errc::invalid_job_id);
    number = step->number();
    nodes = step->nodes;
  }
  auto work = io::on_worker(
      c.loop,
      [&c, config = c.config, job, number, nodes, version = call.version,
       now = credential_time(*snapshot)]() -> Result<wire::SbcastCred> {
        wire::SbcastCred cred =
            sbcast_cred(*job, number, nodes, user_record(c.users, *job, config->launch_params), now);
        cred.signed_bytes = wire::pack_cred_body(cred, version);
        FLURM_TRY(cred.signature, c.authenticator.sign(cred));
        return cred;
      });
  Result<wire::SbcastCred> cred = co_await work;
  if (!cred) co_return rc_answer(call, Errc::error);
  wire::JobSbcastCred response;
  response.job_id = job->id;
  response.node_list = nodes;
  response.sbcast_cred = std::move(*cred);
  co_return answer(call, wire::MsgType::RESPONSE_JOB_SBCAST_CRED, response);
}

}  // namespace flurm::ctld
