// http_api/retry_update.cpp — see retry_update.hpp.
#include "http_api/retry_update.hpp"

#include <set>
#include <tuple>

#include "handlers/jobs/command_parts.hpp"
#include "handlers/submit/retry.hpp"
#include "http_api/arguments.hpp"
#include "http_api/job_records.hpp"
#include "http_api/orders.hpp"

namespace flurm::api {
namespace {

Result<conf::RetryOptions> retry_options_in(const std::string& body) {
  FLURM_TRY(const Arguments arguments, Arguments::parse(body));
  std::vector<std::string> words;
  for (const auto& [name, value] : arguments.all()) words.push_back(fmt::format("--{}={}", name, value));
  if (words.empty()) return fail(Errc::einval, "no option is given; use those of #FLURM lines, such as --retry=2");
  return conf::read_retry_arguments(words);
}

struct RetryUpdate {
  state::SetRetryOptions command;
  std::uint64_t job_count = 0;
  std::string warning;
  bool is_delayed = false;  ///< a retry has been granted, and waits for its time
};

/// The ID of an array means all of its tasks that have not ended.
Result<RetryUpdate> checked_retry_update(const ctld::Controller& controller, const Asked& asked) {
  const State& state = *asked.state;
  RetryUpdate update;
  FLURM_TRY(update.command.options, retry_options_in(asked.request.body));
  FLURM_TRY(const JobName name, parse_job_name(state, asked.subject));
  const JobRecords jobs = queued_records(state, asked.viewer, name);
  if (jobs.empty()) return fail(Errc::invalid_job_id, "job {} not found", name.text);
  const bool is_whole_array = name.tasks.empty() && model::array_id_of(*jobs.front()) == name.id;
  update.command.targets = {
      {.job = is_whole_array ? name.id : jobs.front()->id, .tasks = name.tasks, .whole_array = is_whole_array}};
  std::set<std::tuple<const model::JobRequest*, std::string_view, std::uint32_t>> checked;
  for (const auto& job : jobs) {
    if (!asked.viewer.may(Action::manage_job, *job))
      return fail(Errc::access_denied,
                  "access denied: only the job's owner, operators and coordinators of its account can do this");
    if (job->state.ended()) continue;
    update.job_count += job->pending_count();
    if (job->state.pending() && job->restart_count != 0 && job->request->begin_time > state.now + 1)
      update.is_delayed = true;
    if (!checked.emplace(job->request.get(), job->partition, job->qos).second) continue;
    FLURM_TRY(update.warning, ctld::check_retry_options(controller, state, *job, update.command.options));
  }
  FLURM_TRY_VOID(ctld::check_room_for_change(state, update.command));
  return update;
}

}  // namespace

io::Task<http::Response> change_retry_options(ctld::Controller& controller, const Asked& asked) {
  auto update = checked_retry_update(controller, asked);
  if (!update) co_return refusal(update.error());
  const http::Response has_ended =
      refusal(409, fmt::format("job {0} has ended; 'flurm rerun {0}' runs a failed job again", asked.subject));
  if (update->job_count == 0) co_return has_ended;
  auto committing = commit_order(controller, asked, std::move(update->command));
  if (const Result<void> committed = co_await committing; !committed)
    co_return committed.error().code == Errc::already_done ? has_ended : refusal(committed.error());
  const std::string tasks = update->job_count == 1 ? "" : fmt::format("{} tasks of ", update->job_count);
  std::string warning = update->warning.empty() ? "" : fmt::format(" Warning: {}.", update->warning);
  if (update->is_delayed)
    warning += " A retry that is already waiting keeps its start; 'scontrol update' with StartTime=now ends the wait.";
  co_return asked.answer(
      Json::object().set("message", fmt::format("Updated {}job {}.{}", tasks, asked.subject, warning)));
}

}  // namespace flurm::api
