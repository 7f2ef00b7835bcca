// dbd/duties.hpp — what the daemon does besides answering requests, started and stopped together.
#pragma once
#include "dbd/controllers/recall.hpp"
#include "dbd/controllers/updater.hpp"
#include "dbd/maintenance/schedule.hpp"
#include "dbd/maintenance/view_keeper.hpp"
#include "dbd/self_check.hpp"

namespace flurm::dbd {

/// Loop thread only. It must be stopped and idle before it is destroyed.
class Duties {
 public:
  /// Sets `common.status`. All arguments must outlive it.
  Duties(io::Loop& loop, const auth::Authenticator& authenticator, Common& common, Updater& updater);

  /// Whether this daemon is the active one.
  void set_serving(bool is_serving);
  bool can_authenticate() const { return self_check_.can_authenticate(); }
  void stop();
  bool is_idle() const;

 private:
  wire::AccountingStatus status(const std::string& cluster, const wire::AccountingStatusRequest& request);

  Common& common_;
  Updater& updater_;
  Recall recall_;
  MaintenanceSchedule maintenance_;
  ViewKeeper views_;
  SelfCheck self_check_;
};

}  // namespace flurm::dbd
