// http_api/resubmission.cpp — see resubmission.hpp.
#include "http_api/resubmission.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "conf/script_header.hpp"
#include "http_api/past_job.hpp"
#include "state/jobs/purged_tasks.hpp"
#include "wire/token.hpp"

namespace flurm::api {
namespace {

model::TaskSet tasks_of_records(const JobRecords& records) {
  std::vector<std::uint32_t> tasks;
  for (const auto& each : records) std::ranges::copy(state::task_numbers(*each), std::back_inserter(tasks));
  return state::task_set_of(std::move(tasks));
}

/// A task of the new array, which may be rerun there later. What only the old job had is that of the new one.
state::FailedTask inherited_failure(model::Job task, const model::Job& array) {
  task.id = JobId{0};
  task.priority = 1;
  task.partition = array.partition;
  task.requeue_allowed = array.requeue_allowed;
  task.request = array.request;
  task.time_limit = array.time_limit;
  task.time_limit_implied = array.time_limit_implied;
  return state::as_failed_task(std::move(task));
}

/// A line for each option that a variable of sbatch may have set.
std::string recorded_options(const State& state, const model::Job& job, const std::string& script) {
  std::string lines;
  // Accounting has only the partition and the QOS that a job ran in, which must not replace a list.
  const std::string partition(job.partition), qos(job.request->qos);
  if (!partition.empty() && !conf::script_option(script, "--partition", "-p").value_or("").contains(','))
    lines += fmt::format("--partition={}\n", partition);
  if (!qos.empty() && !conf::script_option(script, "--qos", "-q").value_or("").contains(','))
    lines += fmt::format("--qos={}\n", qos);
  if (job.time_limit != 0 && job.time_limit < kNoVal32 && job.time_limit <= longest_max_time(state, job))
    lines += fmt::format("--time={}\n", job.time_limit);
  return lines;
}

}  // namespace

std::string why_not_stored(const State& state) {
  const model::Settings& settings = state.settings;
  if (settings.accounting && settings.store_script && settings.store_environment) return "";
  return fmt::format("To rerun jobs after MinJobAge ({} s), the site needs {}AccountingStoreFlags=job_script,job_env",
                     settings.min_job_age_s, settings.accounting ? "" : "accounting with ");
}

Result<RerunSelection> Resubmission::select(const recovery::RerunOptions& options) {
  const State& state = *asked_.state;
  if (!state.settings.accounting)
    return fail(Errc::invalid_job_id, "job {} is not in the queue. {}", name_.text, why_not_stored(state));
  FLURM_TRY(all_, accounted_records(reader_, names_, state, {.id = name_.id}));
  const JobRecords named = named_records(all_, name_);
  if (named.empty()) return fail(Errc::invalid_job_id, "job {} not found in the queue or in accounting", name_.text);
  const model::Job& first = *named.front();
  if (first.request->user_id != asked_.viewer.uid)
    return fail(Errc::access_denied, "job {} has been purged, so only its owner can submit it again", name_.text);
  if (first.array && first.array->array_job != name_.id)
    return fail(Errc::disabled, "job {} is a purged task of an array; use {}", name_.text, job_label(first));
  if (first.het)
    return fail(Errc::disabled, "job {} is heterogeneous, and has been purged; submit it again", name_.text);
  FLURM_TRY(const JobId replacement, newest_replacement(reader_, state, asked_.viewer, *all_.front()));
  if (replacement.v != 0) return fail(Errc::disabled, "{}", replacement_text(name_, replacement, "rerun"));
  if (!std::ranges::all_of(all_, [](const auto& each) { return each->state.ended(); }))
    return fail(Errc::disabled, "job {} is not in the queue, and accounting has no record of its end yet", name_.text);
  return select_for_rerun(state, asked_.viewer, name_, named, options);
}

Result<wire::JobRec> Resubmission::stored(const model::Job& job, std::uint32_t flag) {
  wire::JobCond condition = records_of(name_.id.v, wire::JobCond::no_steps | flag);
  condition.step_list.front().array_task_id = job.array ? job.array->task : kNoVal32;
  FLURM_TRY(std::vector<wire::JobRec> records, reader_.jobs(std::move(condition)));
  std::erase_if(records, [&](const wire::JobRec& each) { return each.uid != asked_.viewer.uid; });
  if (records.empty()) return fail(Errc::invalid_job_id, "job {} not found in accounting", name_.text);
  return std::move(*std::ranges::max_element(records, {}, &wire::JobRec::submit));
}

Result<recovery::Growth> Resubmission::growth_of(const RerunSelection& selection,
                                                 const recovery::RerunOptions& options) {
  model::Job largest = **std::ranges::max_element(
      selection.chosen, {}, [](const auto& each) { return each->request->pn_min_memory & ~kMemoryPerCpu; });
  for (const auto& each : selection.chosen) largest.time_limit = std::max(largest.time_limit, each->time_limit);
  // Retries may have raised the request beyond the options of its submission, which would otherwise apply again.
  constexpr std::uint16_t kSame = 100;
  FLURM_TRY(const recovery::Growth growth, recovery::growth_for(options, largest));
  recovery::RerunOptions kept = options;
  if (options.memory.is_set() && !growth.pn_min_memory && recovery::more_memory(*largest.request, kSame))
    kept.memory = {.percent = kSame};
  if (options.time.is_set() && !growth.time_limit && recovery::more_time(largest, kSame))
    kept.time = {.percent = kSame};
  return recovery::growth_for(kept, largest);
}

Result<Json> Resubmission::submission(const RerunSelection& selection, const recovery::RerunOptions& options) {
  // The response would repeat the script for all tasks if the query named a record that stands for several.
  const auto single =
      std::ranges::find_if(all_, [](const auto& each) { return each->id.v != 0 && each->pending_count() == 1; });
  const model::Job& job = single == all_.end() ? *all_.front() : **single;
  FLURM_TRY(const wire::JobRec record, stored(job, wire::JobCond::scripts_only));
  FLURM_TRY(const wire::JobRec other, stored(job, wire::JobCond::environments_only));
  if (record.script.empty() || other.env.empty()) {
    const std::string why = why_not_stored(*asked_.state);
    return fail(Errc::disabled, "job {} has been purged, and accounting does not have its {}. {}", name_.text,
                record.script.empty() ? "script" : "environment",
                why.empty() ? "It was not stored at that time, or has been purged there too" : why);
  }
  if (options.memory.is_set() &&
      (conf::script_option(record.script, "--mem-per-gpu") || record.submit_line.contains("--mem-per-gpu")))
    return fail(Errc::einval, "--mem is not supported for a purged job with --mem-per-gpu");
  FLURM_TRY(const recovery::Growth growth, growth_of(selection, options));
  // sbatch rejects an option that conflicts with one in the script.
  if (growth.options.contains("--mem=") && conf::script_option(record.script, "--mem-per-cpu"))
    return fail(Errc::einval, "the script of job {} has --mem-per-cpu, so it cannot get memory per node; use --mem=2x",
                name_.text);
  std::string array = tasks_of_records(selection.chosen).text();
  if (job.array && job.array->max_running != 0) array += fmt::format("%{}", job.array->max_running);
  const bool has_run =
      std::ranges::all_of(selection.chosen, [](const auto& each) { return each->allocation != nullptr; });
  Json out = Json::object();
  for (const auto& [name, text] : {std::pair{"script", &record.script},
                                   {"environment", &other.env},
                                   {"submit_line", &record.submit_line},
                                   {"work_dir", &record.work_dir},
                                   {"stdout", &record.std_out},
                                   {"stderr", &record.std_err},
                                   {"name", &record.jobname},
                                   {"account", &record.account}})
    out.set(name, wire::base64url(*text));
  return out.set("recorded_options", wire::base64url(recorded_options(*asked_.state, job, record.script)))
      .set("array", array)
      .set("options", growth.options)
      .set("keeps_dependency", !has_run);
}

Result<state::RerunJobs::Replaced> Resubmission::replaced_by(JobId id, const RerunSelection& selection) const {
  constexpr std::size_t kFailuresMax = 2000;  // an entry of the log has them
  const State& state = *asked_.state;
  const model::Job* job = state.job(id);
  const model::TaskSet tasks = tasks_of_records(selection.chosen);
  const bool is_new = job && job->request->user_id == asked_.viewer.uid && job->request->batch && !job->het &&
                      job->state.pending() && job->priority == 0 && job->restart_count == 0;
  if (!is_new || state::task_numbers(*job) != state::task_numbers(tasks) ||
      (job->array && (job->array->array_job != id || job->array->task_count != tasks.count())))
    return fail(Errc::disabled, "job {} is not a new, held job of yours with the selected tasks", id.v);
  state::RerunJobs::Replaced replaced{.job = name_.id};
  std::vector<std::uint32_t> succeeded, failed;
  for (const auto& each : all_)
    for (const std::uint32_t task : state::task_numbers(*each)) {
      if (tasks.contains(task)) continue;
      const bool is_good = recovery::end_cause(*each) == model::Outcome::success;
      (is_good ? succeeded : failed).push_back(task);
      if (!is_good && each->array->task == task && replaced.failures.size() < kFailuresMax)
        replaced.failures.push_back(inherited_failure(*each, *job));
    }
  replaced.succeeded = state::task_set_of(std::move(succeeded));
  replaced.failed = state::task_set_of(std::move(failed));
  return replaced;
}

}  // namespace flurm::api
