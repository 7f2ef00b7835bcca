// handlers/jobs/kill.cpp — scancel, scontrol requeue, suspend, resume and top.
#include <algorithm>
#include <map>

#include "admission/array_copies.hpp"
#include "base/bitmap.hpp"
#include "base/words.hpp"
#include "handlers/access/job_rights.hpp"
#include "handlers/access/job_targets.hpp"
#include "handlers/audit/request_audit.hpp"
#include "handlers/context/handlers.hpp"
#include "handlers/jobs/command_parts.hpp"
#include "io/timer.hpp"
#include "leader/jobs/defer_batch.hpp"
#include "state/edit.hpp"
#include "state/jobs/same_line.hpp"
#include "state/nodes/faulty_nodes.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/requeue_unstarted.hpp"

namespace flurm::ctld {
namespace {

/// JOB_GETENV_FAILED and JOB_RECONFIG_FAIL, which only requests have.
constexpr std::uint32_t kEnvironmentFailed = 1U << 9, kNodeReconfigurationFailed = 1U << 17;

/// Drops the jobs the caller has no right to; access_denied when none is left.
Result<std::vector<state::Target>> allowed(const Controller& c, const state::ClusterState& state, const Call& call,
                                           std::vector<state::Target> targets) {
  const std::size_t all = targets.size();
  std::erase_if(targets, [&](const state::Target& target) { return !permits_managing(c, call, state, target); });
  if (targets.empty() && all) return fail(Errc::access_denied);
  return targets;
}

std::string name_of(const std::string& text, JobId id) { return text.empty() ? std::to_string(id.v) : text; }

/// "12+1": only whole heterogeneous jobs start over, are suspended and come first.
bool names_component(std::string_view named) { return named.find('+') != named.npos; }

Result<std::vector<state::Target>> targets_of(const Controller& c, const state::ClusterState& state, const Call& call,
                                              const std::string& text, JobId id) {
  FLURM_TRY(auto targets, text.empty() ? job_targets(state, id) : job_targets(state, text));
  return allowed(c, state, call, std::move(targets));
}

/// A slurmd that gets a launch twice asks for the job to start over before it answers the launch, although the first one
/// runs well. After a real failure it asks when it has answered: so an answer that does not come tells them apart.
/// Source: slurm 22.05 src/slurmd/slurmd/req.c _rpc_batch_job().
io::Task<bool> is_about_a_repeated_launch(Controller& c, JobId id) {
  constexpr std::uint64_t kLookMs = 20;
  for (const io::Deadline deadline = io::Deadline::in_ms(std::uint64_t{c.config->msg_timeout} * 250); deadline.left_ms() != 0;) {
    const auto state = c.replica.snapshot();
    const model::Job* job = state->job(id);
    const model::Node* node = job ? state->node(job->batch_host) : nullptr;
    if (!node || !runs_slurmd(*node) || !job->request->batch || job->launched || job->state.pending()) co_return false;
    if (defers_batch(c) && state::open_prologs(*state, id)) co_return false;  // no launch was sent yet
    co_await io::sleep(c.loop, kLookMs);
  }
  log(Level::info, "job.launch_repeated", {{"job_id", id.v}});
  co_return true;
}

/// Health names the node until the job that it gave back can have started again.
void note_failed_lookup(Controller& c, const std::string& node) {
  constexpr std::uint64_t kMarginMs = 30'000;
  c.failed_lookup.set({"jobs are requeued, because the name service of node " + node + " cannot look up their users"});
  c.failed_lookup_timer.start(kMarginMs + std::uint64_t{1000} * c.replica.snapshot()->settings.requeue_wait_s, 0);
}

/// The new places depend on each other, so `scontrol top` cannot be divided into parts.
constexpr std::size_t kTopRecordsMax = 20'000;

/// At least as many as `scontrol top` changes, or more than kTopRecordsMax.
std::size_t records_reordered(const state::ClusterState& state, const std::vector<JobId>& top) {
  const auto can_move = [](const model::Job& job) { return job.state.pending() && job.priority != 0; };
  const auto first = std::ranges::find_if(top, [&](JobId id) { return can_move(*state.job(id)); });
  if (first == top.end()) return 0;
  std::size_t records = top.size() - 1;
  state.pending.for_each([&, &line = *state.job(*first)](std::uint64_t, const auto& job) {
    records += can_move(*job) && state::same_line(*job, line);
    return records <= kTopRecordsMax;
  });
  return records;
}

}  // namespace

Answer target_answer(Controller& c, const Call& call, const std::string& named, const state::Reply& reply) {
  if (reply.code == Errc::disabled && reply.results.empty() && !reply.text.empty()) {  // scontrol prints no other text
    const wire::JobArrayResponse response{.tasks = {{static_cast<std::uint32_t>(reply.code), named, reply.text}}};
    return answer(call, wire::MsgType::RESPONSE_JOB_ARRAY_ERRORS, response);
  }
  if (reply.code == Errc::success || reply.results.empty()) return rc_answer(call, public_code(reply.code));
  const auto snapshot = c.replica.snapshot();
  std::map<Errc, Bitmap> tasks;
  for (const state::TargetResult& result : reply.results) {
    if (result.code == Errc::invalid_job_id) continue;  // no task of these is there
    Bitmap& of_code = tasks[public_code(result.code)];
    const auto add = [&](std::uint32_t first, std::uint32_t last, std::uint32_t step) {
      if (of_code.size() <= last) of_code.resize(last + 1);
      for (std::uint64_t task = first; task <= last; task += step) of_code.set(task);
    };
    const model::Job* whole = snapshot->job(result.job);
    if (result.task != kNoVal32)
      add(result.task, result.task, 1);
    else if (whole && whole->array && whole->array->task == kNoVal32)
      for (const auto& range : whole->array->pending.ranges()) add(range.first, range.last, range.step);
  }
  std::erase_if(tasks, [](const auto& each) { return each.second.none(); });
  // A task may be named by the number of its own, too: then it is a job like any other.
  const std::string array = std::to_string(reply.results.front().job.v);
  if (tasks.empty() || !(named == array || named.starts_with(array + "_")))
    return unknown_job(call, named, {.code = public_code(reply.code), .text = reply.text});
  std::vector<std::pair<Errc, Bitmap>> sorted(tasks.begin(), tasks.end());
  std::ranges::sort(sorted, {}, [](const auto& each) { return each.second.first(); });
  wire::JobArrayResponse response;
  for (const auto& [code, set] : sorted) {
    const std::string list = call.version >= wire::v26_05 ? "[" + set.list() + "]" : set.list();
    response.tasks.push_back({static_cast<std::uint32_t>(code), fmt::format("{}_{}", array, list), ""});
  }
  return answer(call, wire::MsgType::RESPONSE_JOB_ARRAY_ERRORS, response);
}

Answer unknown_job(const Call& call, const std::string& named, const Error& error) {
  if (named.find('_') == named.npos || error.code != Errc::invalid_job_id) return error_answer(call, error);
  wire::JobArrayResponse response;
  response.tasks.push_back({static_cast<std::uint32_t>(error.code), named, ""});
  return answer(call, wire::MsgType::RESPONSE_JOB_ARRAY_ERRORS, response);
}

io::Task<Answer> kill_job(Controller& c, Call call) {
  const auto* request = call.as<wire::JobStepKill>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  if (!request->sibling.empty() && c.replica.federation().self == 0) co_return rc_answer(call, Errc::job_not_federated);
  auto snapshot = c.replica.snapshot();
  const std::string named = name_of(request->sjob_id, request->step_id.job_id);
  auto targets = targets_of(c, *snapshot, call, named, request->step_id.job_id);
  if (targets && c.config->sched_params.whole_hetjob) {
    replace_by_leaders(*snapshot, *targets);
    targets = allowed(c, *snapshot, call, std::move(*targets));
  }
  if (!targets) co_return error_answer(call, targets.error());
  for (state::Target& target : *targets) {
    if (protects_cron_job(*c.config, *record_of(*snapshot, target), request->flags, call.version))
      co_return rc_answer(call, Errc::cannot_cancel_cron_job);
    // Before 23.11 this bit meant the whole array.
    if (request->flags & kill_flag::array_task && call.version >= wire::v23_11) target.whole_array = false;
  }
  state::Command command = state::CancelJobs{
      .targets = std::move(*targets), .signal = request->signal, .flags = request->flags, .uid = call.uid};
  if (!request->sibling.empty()) {
    const fed::Member* sibling = snapshot->federation.member(request->sibling);
    const auto& permitted = std::get<state::CancelJobs>(command).targets;
    if (!sibling || permitted.empty()) co_return rc_answer(call, Errc::invalid_cluster_name);
    command = state::RemoveSiblingJob{.job = permitted.front().job, .cluster = sibling->id};
  }
  const Result<state::Reply> reply = co_await propose_in_parts(c, call.audit, call.uid, std::move(command));
  if (!reply) co_return error_answer(call, reply.error());
  if (reply->code == Errc::success && request->signal == state::kSigKill) ++c.statistics.jobs_canceled;
  log(Level::info, "job.kill", {{"jobs", named}, {"signal", request->signal}, {"uid", call.uid}, {"rc", errc_name(reply->code)}});
  c.leader.schedule_soon();
  co_return rc_answer(call, public_code(reply->code));
}

io::Task<Answer> requeue_job(Controller& c, Call call) {
  const auto* request = call.as<wire::JobRequeue>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  const bool is_from_node = c.may(call.uid, Action::act_as_daemon);
  if (request->flags & kNodeReconfigurationFailed) co_return rc_answer(call, Errc::not_supported);
  // A flurmnd died between taking the launch and beginning it. Nothing has run, so the same run is launched again.
  if (const auto job = c.replica.snapshot()->jobs.get(request->step_id.job_id.v);
      job && job->state.running() && request->flags == model::job_flag::configuring && is_from_node) {
    auto again = c.replica.propose(state::LaunchAnswered{.job = job->id, .restart_count = job->restart_count, .rc = Errc::eagain});
    const Result<state::Reply> noted = co_await again;
    co_return noted && noted->code == Errc::success ? rc_answer(call, Errc::eagain) : Answer::none();
  }
  if (const auto job = c.replica.snapshot()->jobs.get(request->step_id.job_id.v);
      job && request->flags == wire::kRequeueUnstarted && is_from_node) {
    auto moving = c.replica.propose(
        state::LaunchAnswered{.job = job->id, .restart_count = job->restart_count, .rc = state::kScriptNotStarted});
    const Result<state::Reply> moved = co_await moving;
    // A node that cannot look up the user asks so without having drained itself.
    if (moved && moved->code == Errc::disabled && conf::LaunchOptions(c.config->launch_params).disable_send_gids)
      note_failed_lookup(c, job->batch_host);
    co_return moved ? rc_answer(call, moved->code) : Answer::none();
  }
  const bool as_slurmd_asks = request->flags & model::job_flag::launch_failed ||
                              (request->flags == 0 && c.replica.snapshot()->active.find(request->step_id.job_id.v));
  if (is_from_node && as_slurmd_asks) {
    const bool is_repeated = co_await is_about_a_repeated_launch(c, request->step_id.job_id);
    if (is_repeated) {
      skip_audit(call.audit);
      co_return rc_answer(call, Errc::success);
    }
  }
  auto snapshot = c.replica.snapshot();
  const std::string named = name_of(request->job_id_str, request->step_id.job_id);
  if (names_component(named)) co_return rc_answer(call, Errc::invalid_job_id);
  auto targets = targets_of(c, *snapshot, call, request->job_id_str, request->step_id.job_id);
  if (!targets) co_return unknown_job(call, named, targets.error());
  if (auto copied = check_array_copies(*snapshot, *targets); !copied) {
    log(Level::warn, "job.update_refused", {{"jobs", named}, {"uid", call.uid}, {"text", copied.error().text}});
    co_return error_answer(call, copied.error());
  }
  constexpr auto kRunning = static_cast<std::uint32_t>(model::JobBase::running);  // `scontrol requeue incomplete`
  const auto has = [&](std::uint32_t flag) { return (request->flags & flag) != 0; };
  state::RequeueJobs command{.targets = to_requeue(*snapshot, std::move(*targets)),
                             .uid = call.uid,
                             .hold = has(model::job_flag::requeue_hold),
                             .special_exit = has(model::job_flag::special_exit),
                             .launch_failed = has(model::job_flag::launch_failed) && is_from_node,
                             .running_only = (request->flags & 0xff) == kRunning,
                             .keeps_end = call.version >= wire::v26_05};
  command.forced = command.launch_failed && c.config->prolog_flags & conf::kPrologForceRequeue;
  command.environment_failed = command.launch_failed && has(kEnvironmentFailed);
  // Current versions of slurmd leave this decision to the controller.
  if (command.environment_failed || (command.launch_failed && !c.config->sched_params.nohold_on_prolog_fail))
    command.hold = true;
  const Result<state::Reply> reply = co_await propose_in_parts(c, call.audit, call.uid, std::move(command));
  if (!reply) co_return error_answer(call, reply.error());
  c.leader.schedule_soon();
  if (request->job_id_str.empty()) co_return rc_answer(call, public_code(reply->code));  // a node expects a plain code
  co_return target_answer(c, call, named, *reply);
}

io::Task<Answer> suspend_job(Controller& c, Call call) {
  const auto* request = call.as<wire::Suspend>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  auto snapshot = c.replica.snapshot();
  const std::string named = name_of(request->job_id_str, request->step_id.job_id);
  if (names_component(named)) co_return rc_answer(call, Errc::not_whole_het_job);
  auto targets = targets_of(c, *snapshot, call, request->job_id_str, request->step_id.job_id);
  if (!targets) co_return unknown_job(call, named, targets.error());
  if (!std::ranges::all_of(*targets, [&](const auto& each) { return permits_suspending(c, call, *snapshot, each); }))
    co_return rc_answer(call, Errc::access_denied);
  add_ended_tasks(*snapshot, *targets);
  auto proposal = propose_in_parts(
      c, call.audit, call.uid,
      state::SuspendJobs{.targets = std::move(*targets), .uid = call.uid, .resume = request->op != 0});
  const Result<state::Reply> reply = co_await proposal;
  if (!reply) co_return error_answer(call, reply.error());
  c.leader.schedule_soon();
  if (request->job_id_str.empty()) co_return rc_answer(call, public_code(reply->code));
  co_return target_answer(c, call, named, *reply);
}

io::Task<Answer> top_job(Controller& c, Call call) {
  const auto* request = call.as<wire::TopJob>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  state::TopJobs command{.jobs = {}, .uid = call.uid, .by_operator = c.may(call.uid, Action::overrule_job)};
  if (!command.by_operator && !c.config->sched_params.enable_user_top)
    co_return rc_answer(call, Errc::access_denied);
  auto snapshot = c.replica.snapshot();
  const auto names = each_job_once(split_names(request->job_id_str));
  if (!names) co_return error_answer(call, names.error());
  for (std::string_view name : *names) {
    if (names_component(name)) co_return rc_answer(call, Errc::invalid_job_id);
    const auto target = job_targets(*snapshot, name);
    if (!target) co_return error_answer(call, target.error());
    const model::Job* job = record_of(*snapshot, target->front());
    if (job && job->array && !target->front().tasks.empty())
      job = snapshot->array_task(job->array->array_job, target->front().tasks.first());
    if (!job) co_return rc_answer(call, Errc::invalid_job_id);
    command.jobs.push_back(job->id);
  }
  if (command.jobs.empty()) co_return rc_answer(call, Errc::invalid_job_id);
  const std::size_t records = records_reordered(*snapshot, command.jobs);
  if (records > kTopRecordsMax) {
    const std::string why = fmt::format("scontrol top would reorder more than {} pending jobs", kTopRecordsMax);
    log(Level::warn, "job.update_refused", {{"jobs", request->job_id_str}, {"uid", call.uid}, {"text", why}});
    co_return rc_answer(call, Errc::not_supported);
  }
  const Result<state::Reply> reply =
      co_await propose_in_turn(c, call.uid, records, attributed(call.audit, std::move(command)));
  if (!reply) co_return error_answer(call, reply.error());
  log(Level::info, "job.top", {{"jobs", request->job_id_str}, {"uid", call.uid}, {"rc", errc_name(reply->code)}});
  c.leader.schedule_soon();
  co_return rc_answer(call, public_code(reply->code));
}

}  // namespace flurm::ctld
