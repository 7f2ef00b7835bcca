// replica/cluster_clock.hpp — checks this host's clock against the other controllers', and anchors io::now() to the
// time on which they agree.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "base/health.hpp"
#include "base/types.hpp"
#include "replica/peer_monitor.hpp"

namespace flurm::ctld {

/// Loop thread only.
class ClusterClock {
 public:
  ClusterClock(const cluster::Link& link, const PeerMonitor& peers) : link_(link), peers_(peers) {}

  /// Votes again. `is_alone`: no other controller votes. `logged`: the time of the last log entry.
  void update(bool is_alone, TimeS logged);

  /// Whether io::now() may be written to the log: it was compared with another clock, or there is none.
  bool is_checked() const { return is_checked_; }
  /// What is wrong with this host's clock; empty if nothing.
  const std::string& own_error() const { return own_error_; }
  /// For Vitals::agreed_us.
  std::int64_t agreed_us() const;

 private:
  const cluster::Link& link_;
  const PeerMonitor& peers_;
  std::optional<ClockVerdict> verdict_;
  bool is_checked_ = false;
  std::string own_error_;
  health::Condition dispute_;  // a peer believes a clock that this controller does not
};

}  // namespace flurm::ctld
