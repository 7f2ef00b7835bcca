// leader/leader_timer.hpp — what the leader does because time passes.
#pragma once
#include <set>
#include <string>
#include <utility>

#include "base/health.hpp"
#include "io/timer.hpp"
#include "leader/absence.hpp"
#include "leader/reservations/reservation_keeper.hpp"
#include "leader/reservations/reservation_scripts.hpp"
#include "leader/scheduler.hpp"

namespace flurm::ctld {

/// Looks once a second whether a limit, a warning or a deadline is due or a job can be forgotten, and proposes a Tick
/// only then; wakes the scheduler while jobs wait for a time; has reservations looked after, and says when lines of
/// scrontabs start next. Loop thread only.
class LeaderTimer {
 public:
  LeaderTimer(ControllerContext& context, Scheduler& scheduler, ReservationKeeper& reservations);
  void start();
  void stop();
  /// On every controller; see Absence.
  void elected(std::int64_t outage_s);

 private:
  void beat();
  void look_for_unknown_qos(const state::ClusterState& state);
  std::int64_t clock_leap_s();
  io::Task<> tick_if_due();
  io::Task<> set_cron_starts();

  ControllerContext& context_;
  Scheduler& scheduler_;
  ReservationKeeper& reservations_;
  ReservationScripts scripts_;
  io::Timer timer_;
  Absence absence_;
  TimeS boot_time_;  // of this host, as the cluster's clock had it before any leap that is not in the log yet
  std::set<std::pair<std::string, std::string>> unknown_qos_;  // by partition; the log has them already
  health::Condition missing_qos_, missing_job_qos_;
  bool started_ = false, ticking_ = false, setting_cron_ = false;
};

/// Something in the state is due at `now`. Jobs may outstay their reservation by `resv_over_run_s`.
bool tick_due(const state::ClusterState& state, TimeS now, std::int64_t resv_over_run_s = 0);

}  // namespace flurm::ctld
