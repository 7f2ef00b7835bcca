// http_api/job_questions.cpp — see job_questions.hpp.
#include "http_api/job_questions.hpp"

#include <algorithm>

#include "http_api/availability.hpp"
#include "http_api/causes.hpp"
#include "http_api/explanation.hpp"
#include "http_api/job_records.hpp"
#include "http_api/node_health.hpp"
#include "http_api/own_jobs.hpp"
#include "io/clock.hpp"
#include "io/worker.hpp"
#include "state/jobs/purged_tasks.hpp"
#include "state/jobs/task_results.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::api {
namespace {

policy::Target owner_of(const wire::JobRec& record) { return {.uid = record.uid, .user = record.user}; }

http::Response script_response(const Asked& asked, const std::string& script) {
  return asked.answer(Report{Json::object().set("script", script), ""});
}

/// An array's own record is that of the task that left it last, and others may still wait.
const model::Job* pending_task_or(const State& state, const model::Job& own) {
  const JobId array = model::array_id_of(own);
  if (!state::progress_of_array(state, array).pending) return &own;
  const std::vector<const model::Job*> records = state.with_array(array);
  return *std::ranges::find_if(records, [](const model::Job* job) { return job->state.pending(); });
}

/// A task that was cancelled with many others has no record of its own, neither in the queue nor in accounting.
std::optional<model::Job> task_cancelled_in_bulk(const Asked& asked) {
  const auto label = parse_label(asked.subject);
  if (!label || !label->task) return std::nullopt;
  const JobId array{label->id};
  if (state::result_of_task(*asked.state, array, *label->task) != state::TaskResult::cancelled_in_bulk)
    return std::nullopt;
  auto task = state::purged_task(*asked.state, array, *label->task);
  return task && asked.viewer.may(Action::view_past_job, *task) ? std::move(task) : std::nullopt;
}

/// The job that `flurm rerun` has submitted for `job`, which it does once all of an array is purged. 0: none. Blocks.
JobId replacement_of(AccountingReader& reader, const Asked& asked, const model::Job& job) {
  if (asked.state->first_of_array(whole_id(job))) return JobId{0};
  return newest_replacement(reader, *asked.state, asked.viewer, job).value_or(JobId{0});
}

}  // namespace

io::Task<Result<PastJob>> JobQuestions::look_up(const Asked& asked, std::uint32_t flags) {
  Result<PastJob> past = fail(Errc::invalid_job_id);
  auto looking = past_jobs_.run(asked.viewer.name, [&] {
    UserNames names(controller_.users);
    past = find_past_job(accounting_, names, asked, flags);
  });
  co_await looking;
  co_return past;
}

io::Task<std::optional<ArraySummary>> JobQuestions::summarize_array(const Asked& asked) {
  const State& state = *asked.state;
  const auto label = parse_label(asked.subject);
  if (!label || label->task || label->component) co_return std::nullopt;
  const JobId id{label->id};
  const model::Job* queued = state.job(id);
  if (queued && (!queued->array || queued->array->array_job != id)) co_return std::nullopt;
  std::optional<ArraySummary> summary;
  auto counting = explaining_.run(asked.viewer.name, [&] { summary.emplace(state, asked.viewer, id); });
  co_await counting;
  if (summary->is_complete() || !state.settings.accounting)
    co_return summary->empty() ? std::nullopt : std::move(summary);
  auto completing = past_jobs_.run(asked.viewer.name, [&] {
    AccountingReader reader(accounting_, asked);
    UserNames names(controller_.users);
    // Without accounting, the summary says how many tasks it lacks.
    const JobRecords records = accounted_records(reader, names, state, {.id = id}).value_or(JobRecords());
    for (const auto& each : records) summary->add_past(*each);
    if (summary->first_failed() && !records.empty())
      summary->set_replacement(replacement_of(reader, asked, *records.front()));
  });
  co_await completing;
  co_return summary->empty() ? std::nullopt : std::move(summary);
}

io::Task<Result<Report>> JobQuestions::explain_one(const Asked& asked, const ArraySummary* array) {
  const State& state = *asked.state;
  auto queued = find_job(state, asked.viewer, asked.subject);
  if (array && queued && (*queued)->state.ended()) queued = pending_task_or(state, **queued);
  if (queued && (*queued)->state.pending()) {
    Report report;
    auto explaining = explaining_.run(asked.viewer.name, [&, &job = **queued] {
      report = explanation(planner_of_worker(), state, *asked.config, controller_.backfill_policy, asked.viewer, job,
                           array, io::now());
      if (asked.viewer.may(Action::inspect_job, job))
        add_failed_nodes(report, state, controller_.recovery_policy.bad_nodes.mode, job, io::now());
    });
    co_await explaining;
    co_return report;
  }
  if (const auto task = queued ? std::nullopt : task_cancelled_in_bulk(asked))
    co_return run_explanation(state, asked.viewer, *task, {}, io::now());
  Result<PastJob> past = fail(Errc::invalid_job_id);
  if (!queued && state.settings.accounting) {
    past = co_await look_up(asked);
  }
  if (!queued && !array) {
    // In a federation, the first error names the cluster to ask.
    if (!state.settings.accounting ||
        (!past && past.error().code == Errc::invalid_job_id && !state.federation.members.empty()))
      co_return fail(queued.error());
    if (!past) co_return fail(past.error());
    if (!past->job.state.ended())
      co_return fail(Errc::invalid_job_id,
                     "the job is no longer in the queue, and accounting has no record of its end");
  }
  const model::Job& job = queued ? **queued : past ? past->job : array->any_task();
  LiveUsage usage;
  RunDetails details{.array = array};
  if (queued && has_live_usage(job) && asked.viewer.may(Action::inspect_job, job)) {
    usage = co_await live_usage(controller_, state, job);
    details.usage = &usage;
  }
  if (!array && has_failed(job) && past) {
    auto searching = past_jobs_.run(asked.viewer.name, [&] {
      AccountingReader reader(accounting_, asked);
      details.replacement = replacement_of(reader, asked, job);
    });
    co_await searching;
  }
  if (is_cancelled_by_other(job)) {
    // The name service may hang, and the workers for explanations serve all users.
    auto naming = io::on_worker(
        controller_.loop, [&users = controller_.users, uid = job.cancelled_by] { return UserNames(users).of(uid); });
    details.canceller = co_await naming;
  }
  Report report = run_explanation(state, asked.viewer, job, details, io::now());
  if (queued && asked.viewer.may(Action::inspect_job, job))
    add_failed_nodes(report, state, controller_.recovery_policy.bad_nodes.mode, job, io::now());
  co_return report;
}

io::Task<http::Response> JobQuestions::explain(const Asked& asked) {
  const std::optional<ArraySummary> array = co_await summarize_array(asked);
  auto explaining = explain_one(asked, array ? &*array : nullptr);
  const Result<Report> report = co_await explaining;
  co_return asked.answer(report);
}

io::Task<http::Response> JobQuestions::explain_all(const Asked& asked) {
  auto explaining = own_jobs(explaining_, ctld::scheduler_limits(*asked.config, controller_.backfill_policy), asked);
  const Report report = co_await explaining;
  co_return asked.answer(report);
}

io::Task<http::Response> JobQuestions::where(const Asked& asked) {
  return availability(controller_, forecasting_, asked);
}

io::Task<http::Response> JobQuestions::past_output(const Asked& asked) {
  Result<PastJob> past = co_await look_up(asked);
  if (!past) co_return refusal(past.error());
  if (!asked.viewer.may(Action::read_output, owner_of(past->record)))
    co_return refusal(403, "only the job's owner can view its output");
  auto request = std::make_shared<model::JobRequest>(*past->job.request);
  request->group_id = asked.viewer.gid;  // the user may have left the job's group
  past->job.request = std::move(request);
  co_return co_await output_of(controller_, asked, past->job);
}

io::Task<http::Response> JobQuestions::past_script(const Asked& asked) {
  const Result<PastJob> past = co_await look_up(asked, wire::JobCond::scripts_only | wire::JobCond::no_steps);
  if (!past) co_return refusal(past.error());
  if (!asked.viewer.may(Action::inspect_job, owner_of(past->record)))
    co_return refusal(403, "only the job's owner and operators can view its script");
  if (past->record.script.empty())
    co_return refusal(409, "accounting has no script of this job (AccountingStoreFlags=job_script)");
  co_return script_response(asked, past->record.script);
}

http::Response job_script(const Asked& asked) {
  const auto job = find_job(*asked.state, asked.viewer, asked.subject);
  if (!job) return refusal(job.error());
  if (!asked.viewer.may(Action::inspect_job, **job))
    return refusal(403, "only the job's owner and operators can view its script");
  if (!(*job)->request->batch || !(*job)->payload) return refusal(409, "only a batch job has a script");
  return script_response(asked, (*job)->payload->script);
}

}  // namespace flurm::api
