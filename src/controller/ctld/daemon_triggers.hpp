// ctld/daemon_triggers.hpp — watches controllers and accounting, for strigger and max_dbd_msg_action.
#pragma once
#include <cstdint>
#include <set>
#include "base/health.hpp"
#include "handlers/context/controller.hpp"
#include "io/timer.hpp"
#include "replicated_log/log.hpp"
#include "transport/link.hpp"

namespace flurm::ctld {

/// Every controller observes, so that a new leader knows what changed in the failover; only the leader reports.
/// Loop thread only. The arguments must outlive it.
class DaemonTriggers {
 public:
  /// `primary`: the member ID of the first controller in the configuration.
  DaemonTriggers(Controller& controller, const cluster::Link& link, const replog::Log& log, std::uint64_t primary);

 private:
  void sample();
  void sample_controllers();
  void sample_accounting();
  void check_backlog();
  void report(model::TriggerTarget target, std::uint32_t event);

  Controller& controller_;
  const cluster::Link& link_;
  const replog::Log& log_;
  const std::uint64_t primary_;
  std::set<std::uint64_t> down_;  // members; at first this one, which has just returned
  std::uint64_t leader_ = 0;
  std::uint64_t oldest_report_ = 0;                   // 0: none waits
  std::uint64_t disconnected_s_ = 0, stalled_s_ = 0;  // of the accounting daemon
  bool queue_is_full_ = false;
  health::Condition backlog_;
  io::Timer timer_;
};

}  // namespace flurm::ctld
