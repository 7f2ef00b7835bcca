// state/jobs/mail.cpp — see mail.hpp.
#include "state/jobs/mail.hpp"

#include <algorithm>

#include "state/edit.hpp"
#include "state/jobs/task_results.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobBase;
namespace bit = model::mail_bit;

/// Each mail, and the percentage of the time limit that is left when it is due.
constexpr std::pair<std::uint16_t, std::int64_t> kTimeMails[] = {
    {bit::time_50, 50}, {bit::time_80, 20}, {bit::time_90, 10}, {bit::time_100, 0}};

/// The job may have been requeued or purged by the time that its mail is sent.
std::shared_ptr<const Job> record_for_mail(const ClusterState& state, const Job& job) {
  if (!state.follows(Rule::mails_from_records)) return nullptr;
  auto record = std::make_shared<Job>(job);
  record->payload = std::make_shared<const model::JobPayload>(
      model::JobPayload{.spank_environment = job.payload->spank_environment});
  return record;
}

void send(ClusterState& state, const Job& job, std::uint16_t event) {
  if (!(job.request->mail_type & event)) return;
  const JobId about = shares_mails(job) && state.job(job.array->array_job) ? job.array->array_job : job.id;
  auto record = record_for_mail(state, shares_mails(job) ? *state.job(about) : job);
  add_effect(state, {.job = about,
                     .restart_count = job.restart_count,
                     .action = effect::Mail{.event = event, .record = std::move(record)}});
}

/// The wait status that stands for the job among its array's.
std::uint32_t status_of(const Job& job) {
  constexpr std::uint32_t kKilled = 9;
  return job.exit_code == 0 && job.state.base != JobBase::complete ? kKilled : job.exit_code;
}

/// Some tasks have ended more than once, and only their last runs count. Of purged tasks, the sums are all that is left.
void sum_up_again(ClusterState& state, JobId array) {
  const model::ArrayPart sum = *state.job(array)->array;
  std::uint32_t tasks = 0, least = kInfinite32, worst = has_failed_task(state, array) ? sum.worst_status : 0;
  for (const Job* each : state.with_array(array)) {
    tasks += each->pending_count();
    least = std::min(least, status_of(*each));
    worst = std::max(worst, status_of(*each));
  }
  edit_job(state, array, [&](Job& own) {
    own.array->least_status = tasks < sum.task_count ? std::min(least, sum.least_status) : least;
    own.array->worst_status = worst;
  });
}

void end_of_task(ClusterState& state, const Job& job) {
  const JobId array = job.array->array_job;
  const std::uint32_t status = status_of(job);
  model::ArrayPart sum;  // of this task alone, when the array's own record is forgotten
  sum.worst_status = status;
  if (state.job(array)) {
    const std::uint32_t tasks = job.pending_count();
    edit_job(state, array, [&](Job& own) {
      const bool first = own.array->tasks_ended == 0;
      own.array->least_status = first ? status : std::min(status, own.array->least_status);
      own.array->worst_status = first ? status : std::max(status, own.array->worst_status);
      own.array->tasks_ended += tasks;
    });
    if (const model::ArrayPart& all = *state.job(array)->array; state.follows(Rule::mails_from_records) &&
                                                                all.tasks_ended > all.task_count &&
                                                                progress_of_array(state, array).ended)
      sum_up_again(state, array);
    sum = *state.job(array)->array;
  }
  if (!progress_of_array(state, array).ended) return;
  if (sum.task_requeued) send(state, job, bit::requeue);
  const bool failed = (sum.worst_status & 0x7f) == 0 && sum.worst_status != 0;
  send(state, job, failed && job.request->mail_type & bit::fail ? bit::fail : bit::end);
}

}  // namespace

void mail_begin(ClusterState& state, const Job& job) {
  if (!(job.request->mail_type & bit::begin)) return;
  const auto kept = state.jobs.get(job.id.v);  // edit_job() may replace it
  if (shares_mails(job)) {
    const Job* own = state.job(job.array->array_job);
    if (own && own->array->task_begun) return;
    if (own) edit_job(state, own->id, [](Job& changed) { changed.array->task_begun = true; });
  }
  send(state, job, bit::begin);
}

void mail_end(ClusterState& state, const Job& job) {
  if (!(job.request->mail_type & (bit::end | bit::fail | bit::requeue))) return;
  if (shares_mails(job)) return end_of_task(state, Job(job));
  const bool good = job.state.base == JobBase::complete || job.state.base == JobBase::cancelled;
  const bool only_end = state.follows(Rule::mails_every_end) && !(job.request->mail_type & bit::fail);
  send(state, job, good || only_end ? bit::end : bit::fail);
}

void mail_requeue(ClusterState& state, const Job& job) {
  if (!(job.request->mail_type & bit::requeue)) return;
  if (!shares_mails(job)) return send(state, job, bit::requeue);
  if (state.job(job.array->array_job))
    edit_job(state, job.array->array_job, [](Job& own) { own.array->task_requeued = true; });
}

void mail_invalid_dependency(ClusterState& state, const Job& job) {
  if (state.follows(Rule::mails_warnings)) send(state, job, bit::invalid_dependency);
}

void mail_stage_out(ClusterState& state, const Job& job) {
  if (!(job.request->mail_type & bit::stage_out)) return;
  const Progress all = shares_mails(job) ? progress_of_array(state, job.array->array_job) : Progress{};
  if (all.ended && all.staged_out) send(state, job, bit::stage_out);
}

std::uint16_t time_mails_due(const ClusterState& state, const Job& job, TimeS now) {
  if (!state.follows(Rule::mails_warnings) || job.time_limit == kInfinite32) return 0;
  std::uint16_t due = 0;
  for (const auto& [event, percent_left] : kTimeMails)
    if (job.request->mail_type & event && job.end_time - now <= percent_left * job.time_limit * 60 / 100) due |= event;
  return due;
}

void mail_time_limit(ClusterState& state, JobId id) {
  const std::uint16_t due = time_mails_due(state, *state.job(id), state.now);
  for (const auto& [event, percent_left] : kTimeMails)
    if (due & event) send(state, *state.job(id), event);
  edit_job(state, id, [&](Job& job) {
    auto request = std::make_shared<model::JobRequest>(*job.request);
    request->mail_type ^= due;
    job.request = std::move(request);
  });
}

}  // namespace flurm::state
