// http_api/rerun.cpp — see rerun.hpp.
#include "http_api/rerun.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "admission/validate_update.hpp"
#include "handlers/access/user_lookup.hpp"
#include "handlers/jobs/command_parts.hpp"
#include "handlers/submit/retry.hpp"
#include "http_api/rerun_options.hpp"
#include "http_api/resubmission.hpp"
#include "state/jobs/purged_tasks.hpp"

namespace flurm::api {
namespace {

struct RerunPlan {
  RerunSelection selection;
  std::vector<RerunGroup> groups;
  std::vector<JobId> dependents;
  std::size_t records = 0;
};

/// The array's own record stands for the tasks that were cancelled before they started.
bool is_shared_record(const model::Job& job) {
  return job.array && job.array->task == kNoVal32 && job.id == job.array->array_job;
}

/// A time limit above MaxTime was granted for one run. Only then does --time lower a limit.
Result<void> limit_to_max_time(const State& state, const recovery::Raise& time, RerunGroup& group) {
  const model::Job& job = *group.records.front();
  if (group.growth.time_limit || !exceeds_max_time(state, job)) return {};
  const std::uint32_t longest = longest_max_time(state, job);
  if (time.at_least == 0 || time.at_least > longest)
    return fail(Errc::disabled,
                "job {} cannot run again with its time limit, because MaxTime of its partition is {}; {}",
                job_label(job), count_text(longest, "minute"),
                job.het ? "submit it again" : fmt::format("use --time={} or less", longest));
  group.growth.time_limit = static_cast<std::uint32_t>(time.at_least);
  group.growth.options += fmt::format("{}--time={}", group.growth.options.empty() ? "" : " ", time.at_least);
  return {};
}

Result<RerunPlan> plan_rerun(const State& state, const Viewer& viewer, const JobName& name,
                             const recovery::RerunOptions& options) {
  const JobRecords records = records_with_purged(state, viewer, name);
  if (records.empty()) return fail(Errc::invalid_job_id, "job {} not found", name.text);
  RerunPlan plan;
  FLURM_TRY(plan.selection, select_for_rerun(state, viewer, name, records, options));
  const model::Job& own = *state.first_of_array(name.id);
  for (const auto& each : plan.selection.chosen) {
    if (is_shared_record(*each) && each->pending_count() != own.pending_count())
      return fail(Errc::disabled, "the tasks {} were cancelled together, and can only be rerun together",
                  job_label(own));
    if (own.buffer && !each->buffer)
      return fail(Errc::disabled, "task {} has been purged, and its burst buffer cannot be restored", job_label(*each));
    plan.records += is_shared_record(*each) ? 1 : each->pending_count();
  }
  if (plan.records > kRerunRecordsMax)
    return fail(Errc::disabled, "{} tasks are selected, and the limit is {}; name fewer, as in {}_[1-{}]", plan.records,
                kRerunRecordsMax, name.id.v, kRerunRecordsMax);
  FLURM_TRY(plan.groups, rerun_groups(plan.selection.chosen, options));
  for (RerunGroup& each : plan.groups) FLURM_TRY_VOID(limit_to_max_time(state, options.time, each));
  FLURM_TRY(plan.dependents, cancelled_dependents(state, viewer, plan.selection.chosen));
  return plan;
}

/// A line for each new request, or the end of the first line if all have the same.
std::string growth_text(const RerunPlan& plan, const state::RerunJobs& command, const recovery::RerunOptions& options) {
  if (!options.memory.is_set() && !options.time.is_set()) return ".";
  std::map<std::string, std::uint64_t> counts;
  for (std::size_t i = 0; i < plan.groups.size(); ++i) {
    const recovery::Growth& growth = plan.groups[i].growth;
    const state::UpdateJobs& update = command.groups[i].update;
    std::string text = growth.options.empty() ? "the same request" : growth.options;
    if (update.pn_min_memory != growth.pn_min_memory || update.time_limit != growth.time_limit)
      text += ", changed by the site's rules";
    if (options.memory.is_set() && !growth.pn_min_memory && !growth.mem_per_tres)
      text += " (already has at least that memory)";
    if (options.time.is_set() && !growth.time_limit) text += " (already has at least that time)";
    counts[text] += count_jobs(plan.groups[i].records);
  }
  if (counts.size() == 1) return fmt::format(" with {}.", counts.begin()->first);
  std::string lines = ":";
  for (const auto& [text, count] : counts) lines += fmt::format("\n  {} with {}", count_text(count, "task"), text);
  return lines;
}

Json rerun_json(JobId job, const JobRecords& chosen, const std::string& message) {
  std::vector<std::uint32_t> tasks;
  for (const auto& each : chosen) std::ranges::copy(state::task_numbers(*each), std::back_inserter(tasks));
  return Json::object().set("message", message).set("job_id", job.v).set("tasks", state::task_list_text(tasks));
}

}  // namespace

Result<Reruns::Request> Reruns::read(const Asked& asked) const {
  FLURM_TRY(const Arguments arguments, Arguments::parse(asked.request.body));
  Request request{asked};
  FLURM_TRY(request.name, parse_job_name(*asked.state, asked.subject));
  FLURM_TRY(request.options, rerun_options(arguments));
  if (arguments.has("replacement")) {
    FLURM_TRY(const std::uint64_t id, arguments.number("replacement", kNoVal32 - 1));
    request.replacement = JobId{static_cast<std::uint32_t>(id)};
  }
  const model::Job* job = asked.state->first_of_array(request.name.id);
  if (job && asked.viewer.sees(*job) && !controller_.replica.snapshot()->first_of_array(request.name.id))
    return fail(Errc::disabled, "job {} is in slurmctld's queue; use 'scontrol requeue'", request.name.text);
  return request;
}

io::Task<Result<state::RerunJobs::Group>> Reruns::checked(const Viewer& viewer, const RerunGroup& group) {
  const model::Job job = ctld::as_requeued(*group.records.front());
  const auto rejected = [&](std::string_view why) {
    constexpr std::size_t kBytesMax = 500;
    return fail(Errc::disabled, "job {} cannot run again{}{}: {}", job_label(job),
                group.growth.options.empty() ? "" : " with ", group.growth.options,
                printable(why.substr(0, kBytesMax)));
  };
  const ctld::Owner owner = co_await ctld::owner_of(controller_, job.request->user_id);
  const auto state = controller_.replica.snapshot();
  if (const std::string why = ctld::why_closed(*state, job); !why.empty()) co_return rejected(why);
  const auto partitions = ctld::updated_partitions(*state, wire::JobDesc(), job).value_or(ctld::Partitions());
  if (auto known = ctld::check_owner_known(*controller_.config, owner, job.request->user_id, partitions); !known)
    co_return rejected(known.error().text);
  const auto admits = [&](const model::Partition* each) {
    return ctld::bars_user(*each, owner, job.request->user_id, viewer.may(Action::act_for_user)) == Errc::success;
  };
  if (std::ranges::none_of(partitions, admits))
    co_return rejected("its partition does not admit its owner (AllowGroups, RootOnly or DisableRootJobs)");
  if (const model::Partition& first = *partitions.front(); group.growth.time_limit > first.max_time)
    co_return rejected(fmt::format("MaxTime of partition {} is {}", first.name, count_text(first.max_time, "minute")));
  model::JobRequest request = *job.request;
  Result<state::UpdateJobs> update = co_await ctld::checked_growth(controller_, job, group.growth, request);
  if (!update) co_return rejected(update.error().text.empty() ? errc_text(update.error().code) : update.error().text);
  state::RerunJobs::Group result{.update = std::move(*update)};
  std::vector<std::uint32_t> tasks;
  for (const auto& each : group.records) {
    if (!each->array || is_shared_record(*each))
      result.jobs.push_back(each->id);
    else
      std::ranges::copy(state::task_numbers(*each), std::back_inserter(tasks));
  }
  result.tasks = state::task_set_of(std::move(tasks));
  co_return result;
}

io::Task<Result<state::Reply>> Reruns::propose(const Asked& asked, std::size_t records, state::RerunJobs command) {
  const ctld::Audit audit = ctld::begin_audit(audit_origin(asked.viewer, asked.request));
  records += command.dependents.size();
  auto proposing =
      ctld::propose_in_turn(controller_, asked.viewer.uid, records, ctld::attributed(audit, std::move(command)));
  const Result<state::Reply> reply = co_await proposing;
  if (!reply && ctld::public_code(reply.error().code) == ctld::kSocketTimeout) co_return fail(ctld::kSocketTimeout);
  if (!reply) co_return reply;
  if (reply->code != Errc::success) co_return fail(Error{Errc::disabled, reply->text});
  log(Level::info, "job.rerun", {{"jobs", asked.subject}, {"uid", asked.viewer.uid}, {"job_id", reply->job.v}});
  controller_.leader.schedule_soon();
  co_return reply;
}

io::Task<Result<Json>> Reruns::requeue(const Request& request) {
  const Viewer& viewer = request.asked.viewer;
  Result<RerunPlan> plan = fail(Errc::error);
  auto planning = planning_.run(
      viewer.name, [&] { plan = plan_rerun(*request.asked.state, viewer, request.name, request.options); });
  co_await planning;
  if (!plan) co_return fail(plan.error());
  state::RerunJobs command{.job = whole_id(*plan->selection.chosen.front()), .dependents = plan->dependents};
  for (const RerunGroup& each : plan->groups) {
    Result<state::RerunJobs::Group> group = co_await checked(viewer, each);
    if (!group) co_return fail(group.error());
    command.groups.push_back(std::move(*group));
  }
  std::string message =
      "Rerunning " + selection_text(plan->selection.chosen) + growth_text(*plan, command, request.options);
  const Result<state::Reply> reply = co_await propose(request.asked, plan->records, std::move(command));
  if (!reply) co_return fail(reply.error());
  if (std::ranges::any_of(plan->selection.chosen, [](const auto& each) { return each->priority == 0; }))
    message += "\nWhat was held when it ended is still held; see 'scontrol release'.";
  message += rerun_remarks(*controller_.replica.snapshot(), viewer, plan->selection, *reply);
  co_return rerun_json(reply->job, plan->selection.chosen, message);
}

io::Task<Result<Json>> Reruns::describe_purged(const Request& request) {
  Result<Json> answer = fail(Errc::error);
  const auto describe = [&]() -> Result<Json> {
    Resubmission purged(accounting_, controller_.users, request.asked, request.name);
    FLURM_TRY(const RerunSelection selection, purged.select(request.options));
    FLURM_TRY(const Json submission, purged.submission(selection, request.options));
    const std::string message =
        fmt::format("Job {} has been purged. Use 'flurm rerun' to submit it again.", request.name.id.v);
    return rerun_json(request.name.id, selection.chosen, message).set("submission", submission);
  };
  auto reading = past_jobs_.run(request.asked.viewer.name, [&] { answer = describe(); });
  co_await reading;
  co_return answer;
}

io::Task<Result<Json>> Reruns::replace_purged(const Request& request) {
  const Asked& asked = request.asked;
  RerunSelection selection;
  Result<state::RerunJobs> command = fail(Errc::error);
  const auto prepare = [&]() -> Result<state::RerunJobs> {
    Resubmission purged(accounting_, controller_.users, asked, request.name);
    FLURM_TRY(selection, purged.select(request.options));
    state::RerunJobs prepared{.job = request.replacement};
    FLURM_TRY(prepared.replaced, purged.replaced_by(request.replacement, selection));
    FLURM_TRY(prepared.dependents, cancelled_dependents(*asked.state, asked.viewer, selection.chosen));
    return prepared;
  };
  auto reading = past_jobs_.run(asked.viewer.name, [&] { command = prepare(); });
  co_await reading;
  if (!command) co_return fail(command.error());
  const std::size_t records = command->replaced->failures.size();
  const Result<state::Reply> reply = co_await propose(asked, records, std::move(*command));
  if (!reply) co_return fail(reply.error());
  const std::string growth = Resubmission::growth_of(selection, request.options).value_or(recovery::Growth()).options;
  co_return rerun_json(reply->job, selection.chosen,
                       fmt::format("Submitted {} again as job {}{}{}.{}", selection_text(selection.chosen),
                                   reply->job.v, growth.empty() ? "" : " with ", growth,
                                   rerun_remarks(*controller_.replica.snapshot(), asked.viewer, selection, *reply)));
}

io::Task<http::Response> Reruns::answer(const Asked& asked) {
  const Result<Request> request = read(asked);
  if (!request) co_return refusal(request.error());
  const model::Job* queued = asked.state->first_of_array(request->name.id);
  auto answering = request->replacement.v != 0            ? replace_purged(*request)
                   : queued && asked.viewer.sees(*queued) ? requeue(*request)
                                                          : describe_purged(*request);
  const Result<Json> json = co_await answering;
  co_return json ? asked.answer(*json) : refusal(json.error());
}

}  // namespace flurm::api
