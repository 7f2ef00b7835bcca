// replica/cluster_clock.cpp — see cluster_clock.hpp.
#include "replica/cluster_clock.hpp"

#include <chrono>
#include <cstdlib>
#include <vector>

#include "io/clock.hpp"
#include "io/clock_anchor.hpp"

namespace flurm::ctld {
namespace {

std::int64_t uptime_us() { return static_cast<std::int64_t>(io::monotonic_us()); }

std::string clock_error(const std::string& controller, std::int64_t ahead_us) {
  return fmt::format("the clock of {} is {} s {}", controller, (std::abs(ahead_us) + 500'000) / 1'000'000,
                     ahead_us > 0 ? "ahead" : "behind");
}

}  // namespace

void ClusterClock::update(bool is_alone, TimeS logged) {
  const std::vector<cluster::Peer> peers = link_.peers();
  std::vector<ClockReading> readings{{io::system_clock_us() - uptime_us()}};
  if (verdict_ && verdict_->is_agreed) readings.front().agreed_us = verdict_->offset_us;
  bool has_older_peer = false;
  for (const cluster::Peer& peer : peers) {
    if (const auto report = peers_.report_of(peer)) readings.push_back(report->clock);
    has_older_peer |= peers_.is_older(peer);
  }
  if (is_alone || (has_older_peer && readings.size() == 1))
    verdict_.reset();
  else if (const auto verdict = vote_on_time(readings, peers.size() + 1, logged.v * 1'000'000 - uptime_us()))
    verdict_ = verdict;
  is_checked_ = verdict_ || is_alone || has_older_peer;
  io::anchor_clock(verdict_ ? std::optional(verdict_->offset_us) : std::nullopt);

  const auto is_wrong = [&](std::int64_t clock_us) {
    return verdict_ && !io::clocks_agree(clock_us, verdict_->offset_us);
  };
  own_error_.clear();
  for (const cluster::Member& member : link_.members())
    if (member.id == link_.self() && is_wrong(readings.front().clock_us))
      own_error_ = clock_error(member.name, readings.front().clock_us - verdict_->offset_us);
  for (const cluster::Peer& peer : peers) {
    const auto report = peers_.report_of(peer);
    if (!report || report->vitals.clock_is_wrong || !is_wrong(report->clock.clock_us)) continue;
    dispute_.set({clock_error(peer.member.name, report->clock.clock_us - verdict_->offset_us)},
                 std::chrono::seconds(2));
    return;
  }
  dispute_.clear();
}

std::int64_t ClusterClock::agreed_us() const {
  return verdict_ && verdict_->is_agreed ? verdict_->offset_us + uptime_us() : 0;
}

}  // namespace flurm::ctld
