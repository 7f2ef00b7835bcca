// dbd/maintenance/schedule.hpp — rolls up and purges when the daemon starts to serve, and after each full hour.
#pragma once
#include <atomic>
#include <cstdint>

#include "base/health.hpp"
#include "dbd/session.hpp"
#include "io/timer.hpp"

namespace flurm::dbd {

/// Loop thread only. It must be idle before it is destroyed.
class MaintenanceSchedule {
 public:
  /// Both must outlive it.
  MaintenanceSchedule(io::Loop& loop, Common& common) : loop_(loop), common_(common) {}

  void set_serving(bool is_serving);
  bool is_idle() const { return !is_running_; }
  /// A controller's clock disagrees with ours, so nothing is run for the next seconds. Any thread.
  void distrust_clock();

 private:
  io::Task<> run();
  TimeS purge_time(TimeS now);

  io::Loop& loop_;
  Common& common_;
  bool is_serving_ = false, is_running_ = false;
  TimeS previous_run_;
  std::uint64_t previous_run_ms_ = 0;
  std::atomic<std::uint64_t> distrusted_until_ms_ = 0;
  health::Condition failure_;
  io::Timer timer_{loop_, [this] { io::spawn(run()); }};
};

}  // namespace flurm::dbd
