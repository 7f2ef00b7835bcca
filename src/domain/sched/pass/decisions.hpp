// sched/pass/decisions.hpp — the plan that a pass builds, and what it has decided about each queued job.
#pragma once
#include <array>

#include "sched/pass/input.hpp"

namespace flurm::sched {

struct JobStatus {
  model::JobReason reason = model::JobReason::none;
  bool has_reason = false, started = false;
  bool has_started_tasks = false;
  bool awaits_victims = false;           ///< It has resources that preempted jobs have yet to release.
  bool awaits_limit = false;             ///< Some of those jobs fill a group limit.
  bool exceeds_backfill_budget = false;  ///< A bf_max_job_* option excludes it. This is set only for Limits::focus.
  std::uint32_t text = 0, forecast = 0;  ///< These are indexes plus one; 0 means none.
};

/// A `job` is an index of Queue::jobs().
class Decisions {
 public:
  explicit Decisions(const PassInput& in) : in_(in), pages_(in.queue.jobs().size() / kPageSize + 1) {}

  JobStatus& edit(std::size_t job) {
    auto& page = pages_[job / kPageSize];
    if (!page) page = std::make_unique<Page>();
    return (*page)[job % kPageSize];
  }
  JobStatus status(std::size_t job) const {
    const auto& page = pages_[job / kPageSize];
    return page ? (*page)[job % kPageSize] : JobStatus{};
  }
  Plan& plan() { return plan_; }
  std::vector<Forecast>& forecasts() { return forecasts_; }
  std::string text_of(const JobStatus& status) const { return status.text != 0 ? texts_[status.text - 1] : ""; }
  std::optional<Forecast> forecast(JobId id) const;
  /// The tasks of an array that have not started in another partition or reservation. It is empty for other jobs.
  model::TaskSet tasks_left(const QueueEntry& entry) const;

  void set_reason(std::uint32_t job, model::JobReason reason, std::string text = {});
  void set_forecast(std::uint32_t job, Forecast forecast);
  /// Adds the reasons and expected starts that have changed to the plan, and returns it.
  Plan finish();

 private:
  static constexpr std::size_t kPageSize = 256;
  using Page = std::array<JobStatus, kPageSize>;

  /// Some limits are found only by backfill. A pass that does not plan all jobs leaves those reasons as they are.
  void keep_limit_reasons();
  void report_if_changed(const QueuedJob& queued, const JobStatus& status);

  const PassInput& in_;
  std::vector<std::unique_ptr<Page>> pages_;  // A pass decides on few jobs of a long queue, and pays only for those.
  std::vector<std::uint32_t> with_reason_;
  std::vector<std::string> texts_;
  std::vector<Forecast> forecasts_;
  Plan plan_;
};

}  // namespace flurm::sched
