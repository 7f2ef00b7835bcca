// replica/peer_monitor.hpp — exchanges vitals with the other controllers.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "replica/clock_vote.hpp"
#include "replica/vitals.hpp"
#include "transport/link.hpp"

namespace flurm::ctld {

/// Loop thread only. It must outlive the link's calls.
class PeerMonitor {
 public:
  struct Report {
    Vitals vitals;
    ClockReading clock;
  };

  /// `own` describes this controller. `on_first_response` is called when a peer responds that had no recent report.
  PeerMonitor(cluster::Link& link, std::function<Vitals()> own, std::function<void()> on_first_response);

  /// Asks each connected peer that has no question outstanding.
  void poll();
  /// Empty if the peer has not responded within a second, or has disconnected since.
  std::optional<Report> report_of(const cluster::Peer& peer) const;
  /// It is connected, and runs a release that has no vitals.
  bool is_older(const cluster::Peer& peer) const;

 private:
  struct Known {
    std::optional<Report> report;
    std::uint64_t received_ms = 0;
    bool is_asked = false, is_older = false;
  };
  io::Task<> ask(cluster::Peer peer);

  cluster::Link& link_;
  std::function<Vitals()> own_;
  std::function<void()> on_first_response_;
  std::map<std::uint64_t, Known> known_;  // by member ID
};

}  // namespace flurm::ctld
