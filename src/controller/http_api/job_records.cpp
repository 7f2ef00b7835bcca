// http_api/job_records.cpp — see job_records.hpp.
#include "http_api/job_records.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "http_api/past_job.hpp"
#include "io/clock.hpp"
#include "recovery/rerun.hpp"
#include "state/edit.hpp"
#include "state/jobs/purged_tasks.hpp"
#include "state/jobs/replacement.hpp"

namespace flurm::api {
namespace {

/// Null if the record has none of the named tasks.
std::shared_ptr<const model::Job> named_part(const std::shared_ptr<const model::Job>& job, const JobName& name) {
  if (name.component) return job->het && job->het->offset == *name.component ? job : nullptr;
  if (name.tasks.empty()) return job;
  if (!job->array || job->array->array_job != name.id) return nullptr;
  if (job->array->task != kNoVal32) return name.tasks.contains(job->array->task) ? job : nullptr;
  auto part = std::make_shared<model::Job>(*job);
  part->array->pending = job->array->pending.common(name.tasks);
  return part->array->pending.empty() ? nullptr : part;
}

/// The newest first.
Result<std::vector<wire::JobRec>> runs_of_job(AccountingReader& reader, JobId id) {
  FLURM_TRY(std::vector<wire::JobRec> found, reader.jobs(records_of(id.v, wire::JobCond::no_steps)));
  std::ranges::stable_sort(found, std::greater(), &wire::JobRec::submit);
  // Job IDs wrap around, so older records may be those of another user's job.
  const std::uint32_t uid = found.empty() ? 0 : found.front().uid;
  std::erase_if(found, [&](const wire::JobRec& each) { return each.uid != uid || !reader.shows(each); });
  return found;
}

JobId replaced_by_runs(const std::vector<wire::JobRec>& runs) {
  for (const wire::JobRec& each : runs)
    if (const JobId old = state::replaced_job(each.system_comment.value_or("")); old.v != 0) return old;
  return JobId{0};
}

/// Appends the runs of each array that `array` has replaced, directly or not, as if they were its own.
Result<void> add_replaced_arrays(AccountingReader& reader, JobId array, std::vector<wire::JobRec>& runs) {
  constexpr std::size_t kReplacedMax = 100;
  if (runs.empty() || runs.front().array_job_id != array.v) return {};
  JobId old = replaced_by_runs(runs);
  for (std::size_t count = 0; old.v != 0; ++count) {
    if (count == kReplacedMax)
      return fail(Errc::disabled, "job {} follows more than {} reruns of purged arrays", array.v, kReplacedMax);
    FLURM_TRY(std::vector<wire::JobRec> earlier, runs_of_job(reader, old));
    std::erase_if(earlier, [&](const wire::JobRec& each) {
      return each.array_job_id != old.v || each.uid != runs.front().uid || each.submit > runs.front().submit;
    });
    if (earlier.empty())
      return fail(Errc::disabled, "accounting no longer has job {}, of which job {} ran only some tasks again", old.v,
                  array.v);
    old = replaced_by_runs(earlier);
    for (wire::JobRec& each : earlier) {
      each.jobid = 0;
      each.array_job_id = array.v;
      runs.push_back(std::move(each));
    }
  }
  return {};
}

}  // namespace

Result<JobName> parse_job_name(const State& state, std::string_view text) {
  constexpr std::size_t kShownBytesMax = 100;
  constexpr std::uint32_t kTaskMax = 4'000'000;  // of any MaxArraySize, which may have been lowered since
  const auto invalid = [&] {
    return fail(Errc::einval,
                "invalid job ID '{}'; allowed: 12, 12_3 or 12_[1-5] (array tasks) or 12+1 (heterogeneous job "
                "component)",
                printable(text.substr(0, kShownBytesMax)));
  };
  const auto label = parse_label(text);
  if (!label || label->id == 0) return invalid();
  JobName name{.id = JobId{label->id}, .component = label->component, .text = std::string(text)};
  const std::size_t mark = text.find('_');
  if (mark == text.npos || text.substr(mark) == "_*") return name;
  std::string_view list = text.substr(mark + 1);
  if (list.starts_with('[') && list.ends_with(']')) list = list.substr(1, list.size() - 2);
  // A list of several ranges is expanded, so it must stay within what an array can have.
  auto tasks = model::TaskSet::parse(list, list.contains(',') ? state.settings.max_array_size : kTaskMax);
  if (!tasks) return invalid();
  name.tasks = std::move(*tasks);
  return name;
}

JobRecords queued_records(const State& state, const Viewer& viewer, const JobName& name) {
  const model::Job* first = state.first_of_array(name.id);
  if (!first) return {};
  std::vector<const model::Job*> all;
  if (first->het && first->het->offset == 0) {
    for (const JobId id : state::components_of(state, name.id)) all.push_back(state.job(id));
  } else if (name.tasks.empty()) {
    all = state.with_array(name.id);
  } else {
    all = state.tasks_among(name.id, name.tasks);
    if (first->array && first->array->task == kNoVal32) all.push_back(first);
  }
  JobRecords records;
  for (const model::Job* each : all)
    if (viewer.sees(*each)) records.push_back(state.jobs.get(each->id.v));
  return named_records(records, name);
}

JobRecords records_with_purged(const State& state, const Viewer& viewer, const JobName& name) {
  JobRecords records = queued_records(state, viewer, name);
  const model::Job* first = state.first_of_array(name.id);
  if (!first || name.component || !viewer.may(Action::view_past_job, *first)) return records;
  for (model::Job& each : state::purged_tasks(state, name.id, name.tasks))
    records.push_back(std::make_shared<const model::Job>(std::move(each)));
  return records;
}

Result<JobRecords> accounted_records(AccountingReader& reader, UserNames& names, const State& state,
                                     const JobName& name) {
  FLURM_TRY(std::vector<wire::JobRec> found, runs_of_job(reader, name.id));
  FLURM_TRY_VOID(add_replaced_arrays(reader, name.id, found));
  std::map<std::uint32_t, std::uint32_t> throttles;  // only the record that stood for an array's pending tasks has one
  for (const wire::JobRec& each : found)
    if (each.array_max_tasks != 0) throttles[each.array_job_id] = each.array_max_tasks;
  JobRecords records;
  std::set<std::pair<std::uint32_t, std::uint32_t>> seen;  // by array and task, or by job
  for (const wire::JobRec& each : found) {
    model::Job job = job_of_record(state, names, each);
    if (job.array) {
      std::vector<std::uint32_t> tasks = state::task_numbers(job);
      std::erase_if(tasks, [&](std::uint32_t task) { return !seen.emplace(each.array_job_id, task).second; });
      if (tasks.empty()) continue;
      if (job.array->task == kNoVal32) job.array->pending = state::task_set_of(std::move(tasks));
      job.array->max_running = throttles[each.array_job_id];
    } else if (!seen.emplace(each.jobid, kNoVal32).second) {
      continue;
    }
    records.push_back(std::make_shared<const model::Job>(std::move(job)));
  }
  return named_records(records, name);
}

Result<JobId> newest_replacement(AccountingReader& reader, const State& state, const Viewer& viewer,
                                 const model::Job& job) {
  const std::uint32_t uid = job.request->user_id;
  wire::JobCond condition{.flags = wire::JobCond::no_steps};
  condition.userid_list = {std::to_string(uid)};
  condition.jobname_list = {std::string(job.request->name)};
  condition.usage_start = job.end_time;
  condition.usage_end = io::now() + 3600;
  FLURM_TRY(const std::vector<wire::JobRec> later, reader.jobs(std::move(condition)));
  std::map<JobId, JobId> successors;
  for (const wire::JobRec& each : later)
    if (each.uid == uid && reader.shows(each))
      successors[state::replaced_job(each.system_comment.value_or(""))] =
          JobId{each.array_job_id ? each.array_job_id : each.jobid};
  JobId newest = whole_id(job);
  while (const auto link = successors.extract(newest)) newest = link.mapped();
  if (const model::Job* queued = state::queued_replacement(state, newest, uid); queued && viewer.sees(*queued))
    newest = whole_id(*queued);
  return newest == whole_id(job) ? JobId{0} : newest;
}

std::string replacement_text(const JobName& name, JobId replacement, std::string_view command) {
  return fmt::format("job {0} was submitted again as job {1}; use 'flurm {2} {1}{3}'", name.id.v, replacement.v,
                     command, name.tasks.empty() ? "" : name.text.substr(name.text.find('_')));
}

JobRecords named_records(const JobRecords& records, const JobName& name) {
  JobRecords named;
  for (const auto& each : records)
    if (auto part = named_part(each, name)) named.push_back(std::move(part));
  return named;
}

std::uint64_t count_jobs(const JobRecords& records) {
  std::uint64_t count = 0;
  for (const auto& each : records) count += each->pending_count();
  return count;
}

std::string causes_text(const JobRecords& records) {
  std::map<model::Outcome, std::uint64_t> counts;
  for (const auto& each : records) counts[recovery::end_cause(*each)] += each->pending_count();
  std::string text;
  for (const auto& [cause, count] : counts)
    text += fmt::format("{}{} {}", text.empty() ? "" : ", ", count,
                        cause == model::Outcome::success ? "completed" : recovery::cause_name(cause));
  return text;
}

}  // namespace flurm::api
