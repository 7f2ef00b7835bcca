// sched/pass/decisions.cpp — see decisions.hpp.
#include "sched/pass/decisions.hpp"

#include <algorithm>

#include "acct/limit_reason.hpp"

namespace flurm::sched {

using model::JobReason;

std::optional<Forecast> Decisions::forecast(JobId id) const {
  for (const std::uint32_t job : with_reason_)
    if (status(job).forecast != 0 && in_.queue.jobs()[job].job->id == id) return forecasts_[status(job).forecast - 1];
  return std::nullopt;
}

model::TaskSet Decisions::tasks_left(const QueueEntry& entry) const {
  model::TaskSet left = has_pending_tasks(in_.job_of(entry)) ? in_.job_of(entry).array->pending : model::TaskSet{};
  if (left.empty() || !status(entry.job).has_started_tasks) return left;
  for (const Placement& placement : plan_.starts)
    if (placement.job == entry.id) left.erase(placement.task);
  return left;
}

void Decisions::set_reason(std::uint32_t job, JobReason reason, std::string text) {
  JobStatus& status = edit(job);
  if (!std::exchange(status.has_reason, true)) with_reason_.push_back(job);
  status.reason = reason;
  status.text = 0;
  if (text.empty()) return;
  texts_.push_back(std::move(text));
  status.text = static_cast<std::uint32_t>(texts_.size());
}

void Decisions::set_forecast(std::uint32_t job, Forecast forecast) {
  if (!status(job).has_reason) set_reason(job, JobReason::priority);  // It was only behind other jobs.
  forecasts_.push_back(std::move(forecast));
  edit(job).forecast = static_cast<std::uint32_t>(forecasts_.size());
}

void Decisions::keep_limit_reasons() {
  for (const std::uint32_t job : with_reason_) {
    const JobReason shown = in_.queue.jobs()[job].told_reason;
    JobStatus& status = edit(job);
    const bool lacks_nodes = status.reason == JobReason::priority || status.reason == JobReason::resources;
    if (lacks_nodes && status.forecast == 0 && shown != status.reason && shown != JobReason::none &&
        !acct::limit_reason_name(static_cast<std::uint32_t>(shown)).empty())
      status.reason = shown;
  }
}

void Decisions::report_if_changed(const QueuedJob& queued, const JobStatus& status) {
  const bool without_text = status.text == 0 && !queued.told_text;
  const bool without_place = status.forecast == 0 && !queued.told_place;
  if (without_text && (without_place || !in_.limits.report_starts) && status.reason == queued.told_reason) return;
  if (without_text && without_place) {  // Only the reason has changed, so the job need not be fetched from memory.
    Waiting& waiting = plan_.waiting.emplace_back();
    waiting.job = queued.id;
    waiting.reason = status.reason;
    return;
  }
  const model::Job& job = *queued.job;
  Waiting waiting{.job = job.id, .reason = status.reason, .desc = {}, .expected_start = {}, .sched_nodes = {}};
  if (status.text != 0) waiting.desc = texts_[status.text - 1];
  if (!in_.limits.report_starts) {
    waiting.expected_start = job.start_time;
    waiting.sched_nodes = job.sched_nodes;
  } else if (status.forecast != 0) {
    waiting.expected_start = forecasts_[status.forecast - 1].start;
    waiting.sched_nodes = forecasts_[status.forecast - 1].nodes;
  }
  if (waiting.reason != job.reason || waiting.desc != job.state_desc || waiting.expected_start != job.start_time ||
      waiting.sched_nodes != job.sched_nodes)
    plan_.waiting.push_back(std::move(waiting));
}

Plan Decisions::finish() {
  const bool skipped_backfill = in_.has_backfill() && !in_.limits.backfills_now;
  if (plan_.backfill.ended_early || skipped_backfill) keep_limit_reasons();
  std::uint32_t left = in_.limits.waiting_max;
  for (const std::uint32_t job : in_.queue.untold()) {
    const QueuedJob& queued = in_.queue.jobs()[job];
    if (queued.begin > in_.now) continue;  // Until then, its reason is the begin time.
    if (left-- == 0) break;
    set_reason(job, queued.limited, queued.limited_text);
  }
  plan_.waiting.reserve(std::min<std::size_t>(with_reason_.size(), in_.limits.waiting_max));
  for (const std::uint32_t job : with_reason_) {
    if (plan_.waiting.size() == in_.limits.waiting_max) break;
    if (const JobStatus& status = edit(job); !status.started) report_if_changed(in_.queue.jobs()[job], status);
  }
  if (!std::ranges::is_sorted(plan_.waiting, {}, &Waiting::job)) std::ranges::sort(plan_.waiting, {}, &Waiting::job);
  return std::move(plan_);
}

}  // namespace flurm::sched
