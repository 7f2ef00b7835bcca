// http_api/wait_result.cpp — see wait_result.hpp.
#include "http_api/wait_result.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "http_api/causes.hpp"
#include "recovery/rerun.hpp"
#include "state/jobs/array_progress.hpp"
#include "state/jobs/last_attempt.hpp"

namespace flurm::api {
namespace {

/// Finds the jobs whose dependencies can never be satisfied, also those that wait for such a job.
class BlockedJobs {
 public:
  explicit BlockedJobs(const State& state) : state_(state) {}

  bool contains(const model::Job& job, std::size_t depth = 0) {
    constexpr std::size_t kDepthMax = 1000;
    if (!job.state.pending() || job.dependencies.empty() || depth == kDepthMax) return false;
    if (const auto [known, is_new] = jobs_.try_emplace(job.id, false); !is_new) return known->second;
    const auto is_impossible = [&](const model::Dependency& each) {
      using enum model::Dependency::State;
      return each.state == failed || (each.state == unfulfilled && names_blocked_job(job, each, depth + 1));
    };
    const bool is_blocked = job.dependencies.front().or_next ? std::ranges::all_of(job.dependencies, is_impossible)
                                                             : std::ranges::any_of(job.dependencies, is_impossible);
    return jobs_[job.id] = is_blocked;
  }

 private:
  bool names_blocked_job(const model::Job& job, const model::Dependency& dependency, std::size_t depth) {
    const bool corresponds = dependency.type == model::Dependency::Type::after_correspond && job.array;
    const std::uint32_t task = corresponds ? job.array->task : dependency.task;
    if (task != kInfinite32) {
      const model::Job* other = task == kNoVal32 ? state_.job(dependency.job) : state_.array_task(dependency.job, task);
      return other && contains(*other, depth);
    }
    if (const auto [known, is_new] = arrays_.try_emplace(dependency.job, false); !is_new) return known->second;
    const bool is_blocked = std::ranges::any_of(state_.with_array(dependency.job),
                                                [&](const model::Job* each) { return contains(*each, depth); });
    return arrays_[dependency.job] = is_blocked;
  }

  const State& state_;
  std::map<JobId, bool> jobs_, arrays_;
};

std::uint32_t exit_code_for_waiter(const model::Job& job) {
  if (job.state.base == model::JobBase::complete) return 0;
  const bool has_exited = job.state.base == model::JobBase::failed && (job.exit_code & 0x7f) == 0;
  return std::max(has_exited ? job.exit_code >> 8 & 0xff : 0, 1U);
}

std::string single_cause_text(const model::Job& job) {
  const model::Outcome cause = recovery::end_cause(job);
  const std::uint32_t signal = job.exit_code & 0x7f;
  if (cause == model::Outcome::cancelled && job.reason == model::JobReason::dependency_never_satisfied)
    return "its dependency can never be satisfied";
  if (cause != model::Outcome::error) return std::string(recovery::cause_name(cause));
  if (signal == model::kCannotOpenStreams) return "error, could not open its output or input file";
  return signal != 0 ? fmt::format("error, signal {}", signal)
                     : fmt::format("error, exit code {}", job.exit_code >> 8 & 0xff);
}

/// Null if another run may have followed.
std::shared_ptr<const model::Job> job_of_attempt(const model::Attempt& attempt) {
  using model::JobBase;
  using model::Outcome;
  static const std::map<Outcome, JobBase> kStates{
      {Outcome::success, JobBase::complete},    {Outcome::error, JobBase::failed},
      {Outcome::memory, JobBase::oom},          {Outcome::time, JobBase::timeout},
      {Outcome::stall, JobBase::failed},        {Outcome::preempted, JobBase::preempted},
      {Outcome::launch, JobBase::failed},       {Outcome::node, JobBase::node_fail},
      {Outcome::cancelled, JobBase::cancelled}, {Outcome::idle_gpus, JobBase::cancelled}};
  if (!kStates.contains(attempt.outcome) || state::is_superseded(attempt)) return nullptr;
  auto job = std::make_shared<model::Job>();
  job->id = attempt.job;
  job->state.base = kStates.at(attempt.outcome);
  job->outcome = attempt.outcome;
  job->exit_code = attempt.exit_code;
  if (attempt.task != kNoVal32) job->array = model::ArrayPart{.array_job = attempt.array_job, .task = attempt.task};
  return job;
}

}  // namespace

bool is_in_queue(const State& state, const Viewer& viewer, const JobName& name) {
  const model::Job* first = state.first_of_array(name.id);
  return first && viewer.sees(*first);
}

std::optional<WaitResult> result_in_queue(const State& state, const Viewer& viewer, const JobName& name) {
  // This cluster's copy is revoked when another one starts the job.
  if (const model::Job* job = state.job(name.id);
      job && job->fed && job->state.has(model::job_flag::revoked) && model::origin_of(name.id) != state.federation.self)
    return WaitResult{.text =
                          fmt::format("job {} is on another cluster; ask the one where it was submitted", name.text)};
  const bool is_whole = name.tasks.empty() && !name.component;
  // While tasks run, their array changes all the time, and must not cost a look at each of them.
  if (const state::ArrayCounts* counts = state.array_counts.find(name.id.v);
      is_whole && counts && counts->records != counts->finished + counts->pending)
    return std::nullopt;
  BlockedJobs blocked(state);
  std::uint64_t waiting = 0;
  for (const auto& each : queued_records(state, viewer, name)) {
    if (each->state.finished()) continue;
    if (blocked.contains(*each))
      waiting += each->pending_count();
    else if (!each->het || !each->state.pending())  // one component blocks the others
      return std::nullopt;
  }
  const JobRecords records = records_with_purged(state, viewer, name);
  if (records.empty()) return WaitResult{.text = fmt::format("job {} not found", name.text)};
  const model::Job& first = *records.front();
  if (waiting != 0)
    return WaitResult{
        "PENDING", "dependency", 1,
        fmt::format("{}: PENDING ({} can never be satisfied)", name.text,
                    first.array && count_jobs(records) > 1 ? "the dependency of " + count_text(waiting, "task")
                                                           : "its dependency")};
  if (!std::ranges::all_of(records, [](const auto& each) { return each->state.finished(); })) return std::nullopt;
  WaitResult result = result_of_records(name, records);
  const model::Job& own = *state.first_of_array(name.id);
  const bool may_lack_tasks = own.array && own.array->array_job == name.id && name.tasks.count() != 1;
  if (result.exit_code == 0 && may_lack_tasks && !viewer.may(Action::view_past_job, own) &&
      state.with_array(name.id).size() < own.array->task_count)
    return WaitResult{.text = fmt::format("job {} has ended, but PrivateData hides its purged tasks", name.text)};
  // An array that slurmctld has begun can have a failure without a task.
  if (result.exit_code == 0 && is_whole && own.array && !state::progress_of_array(state, name.id).good)
    return WaitResult{"FAILED", "unknown", 1, fmt::format("{}: FAILED (unknown)", name.text)};
  return result;
}

WaitResult result_of_records(const JobName& name, const JobRecords& records) {
  const auto rank = [](const auto& each) { return std::pair{exit_code_for_waiter(*each), has_failed(*each)}; };
  const model::Job& worst = **std::ranges::max_element(records, {}, rank);
  WaitResult result{.state = std::string(model::job_state_name({worst.state.base, 0})),
                    .cause = std::string(recovery::cause_name(recovery::end_cause(worst))),
                    .exit_code = exit_code_for_waiter(worst)};
  const std::string detail = worst.array && count_jobs(records) > 1 ? causes_text(records)
                             : result.exit_code != 0                ? single_cause_text(worst)
                                                                    : "";
  result.text = fmt::format("{}: {}{}", name.text, result.state, detail.empty() ? "" : " (" + detail + ")");
  return result;
}

bool is_final_record(const State& state, const model::Job& job) {
  if (job.state.base != model::JobBase::complete) return job.state.ended();
  const std::vector<const model::Attempt*> attempts = state.attempts.of_job(job.id);
  return attempts.empty() || !state::is_superseded(*attempts.back());
}

std::optional<WaitResult> result_of_attempts(const State& state, const Viewer& viewer, const JobName& name) {
  if (name.component) return std::nullopt;
  std::vector<const model::Attempt*> attempts = state.attempts.of_job(name.id);
  const bool is_array = attempts.empty() || attempts.back()->array_job == name.id;
  if (is_array) attempts = state.attempts.from_number(0);
  std::map<std::uint32_t, const model::Attempt*> last;  // by task
  for (const model::Attempt* each : attempts)
    if ((!is_array || each->array_job == name.id) &&
        viewer.may(Action::view_past_job,
                   {.uid = each->user_id, .account = each->account, .mcs_label = each->mcs_label}))
      last[each->task] = each;
  JobRecords records;
  for (const auto& [task, attempt] : last)
    if (auto job = job_of_attempt(*attempt)) records.push_back(std::move(job));
  records = named_records(records, name);
  if (records.empty()) return std::nullopt;
  WaitResult result = result_of_records(name, records);
  // Tasks that were cancelled before their start have no attempts, and old ones have been dropped.
  const bool is_complete = !is_array || records.size() == name.tasks.count();
  return result.exit_code != 0 || is_complete ? std::optional(std::move(result)) : std::nullopt;
}

}  // namespace flurm::api
