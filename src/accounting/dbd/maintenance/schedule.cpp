// dbd/maintenance/schedule.cpp — see schedule.hpp.
#include "dbd/maintenance/schedule.hpp"

#include <algorithm>

#include "base/log.hpp"
#include "dbd/common/periods.hpp"
#include "io/clock.hpp"
#include "io/worker.hpp"

namespace flurm::dbd {

void MaintenanceSchedule::set_serving(bool is_serving) {
  is_serving_ = is_serving;
  if (is_serving)
    timer_.start(0);
  else
    timer_.stop();
}

void MaintenanceSchedule::distrust_clock() {
  constexpr std::uint64_t kDistrustMs = 10'000;
  distrusted_until_ms_ = io::monotonic_ms() + kDistrustMs;
}

/// A purge cannot be undone, so a jump of the clock counts only if the previous run has seen it too.
TimeS MaintenanceSchedule::purge_time(TimeS now) {
  const std::uint64_t now_ms = io::monotonic_ms();
  const auto elapsed_s = static_cast<std::int64_t>((now_ms - std::exchange(previous_run_ms_, now_ms)) / 1000);
  const TimeS previous = std::exchange(previous_run_, now);
  return previous ? std::min(now, previous + elapsed_s) : now;
}

io::Task<> MaintenanceSchedule::run() {
  constexpr std::int64_t kRetryS = 60, kPurgeRetryS = 600;
  constexpr std::int64_t kLateRecordsS = 5;  // those of the hour's last second may still be on their way
  if (is_running_ || io::monotonic_ms() < distrusted_until_ms_) {
    timer_.start(kRetryS * 1000);
    co_return;
  }
  is_running_ = true;
  const TimeS started = io::now();
  struct Failure {
    const char* text = nullptr;
    std::int64_t retry_s = 0;
  };
  auto work = io::on_worker(loop_, [this, started, purged_at = purge_time(started)]() -> Failure {
    if (!common_.rollup.run({}, {}, started, Rollup::Turn::passes)) return {"the rollup of usage failed", kRetryS};
    PurgeRules rules = common_.settings.now()->purge;
    rules.waits_for_rollup = true;
    const Result<void> purged = purge(common_.store, live_clusters(*common_.ledger.books()), rules, purged_at);
    if (purged) return {};
    log(Level::error, "dbd.not_purged", {{"error", purged.error().text}});
    return {"archiving or purging failed", kPurgeRetryS};
  });
  const Failure failure = co_await work;
  is_running_ = false;
  if (failure.text)
    failure_.set({failure.text});
  else
    failure_.clear();
  if (!is_serving_) co_return;
  const TimeS now = io::now();
  const std::int64_t pause_s = failure.text ? failure.retry_s : next(acct::Period::hour, now) - now + kLateRecordsS;
  timer_.start(static_cast<std::uint64_t>(pause_s) * 1000);
}

}  // namespace flurm::dbd
