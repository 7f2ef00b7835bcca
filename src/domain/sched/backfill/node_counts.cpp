// sched/backfill/node_counts.cpp — see node_counts.hpp.
#include "sched/backfill/node_counts.hpp"

#include <algorithm>
#include <map>

namespace flurm::sched {

NodeCounts::NodeCounts(Bitmap nodes, const Profile& profile, const std::vector<TimeS>& known_until, TimeS now)
    : nodes_(std::move(nodes)), idle_(nodes_.size()), profile_(&profile) {
  std::vector<Step> freed{{now, 0}};
  nodes_.for_each([&](std::size_t node) {
    const TimeS from = std::max(now, profile.idle_from(static_cast<NodeIndex>(node)));
    if (from == now) idle_.set(node);
    known_until_ = std::min(known_until_, known_until[node]);
    if (freed.back().from != from) freed.push_back({from, 0});
    ++freed.back().free;
  });
  std::ranges::sort(freed, {}, &Step::from);
  std::uint32_t free = 0;
  for (const Step& each : freed) {
    if (steps_.empty() || steps_.back().from != each.from) steps_.push_back({each.from});
    steps_.back().free = free += each.free;
  }
}

TimeS NodeCounts::earliest(std::uint32_t count, std::int64_t duration_s, TimeS from) const {
  TimeS start = kNever;
  for (auto step = std::prev(std::ranges::upper_bound(steps_, from, {}, &Step::from)); step != steps_.end(); ++step) {
    if (start != kNever && step->from >= start + duration_s) break;
    if (step->free < count)
      start = kNever;
    else if (start == kNever)
      start = std::max(from, step->from);
  }
  return start;
}

std::size_t NodeCounts::split(TimeS time) {
  auto at = std::ranges::lower_bound(steps_, time, {}, &Step::from);
  if (at == steps_.end() || at->from != time) at = steps_.insert(at, {time, std::prev(at)->free});
  return static_cast<std::size_t>(at - steps_.begin());
}

void NodeCounts::subtract(std::uint32_t count, TimeS from, TimeS until) {
  const std::size_t first = split(from), end = split(until);
  for (std::size_t step = first; step < end; ++step) steps_[step].free -= count;
}

void NodeCounts::hold(const Holding& holding, TimeS until) {
  for (const Share& share : holding.shares) idle_.clear(share.node);
  subtract(static_cast<std::uint32_t>(holding.shares.size()), steps_.front().from, until);
}

void NodeCounts::reserve(Booking booking) {
  subtract(booking.count, booking.from, booking.until);
  bookings_.push_back(std::move(booking));
}

std::vector<NodeCounts::Booking> NodeCounts::name_nodes() && {
  if (bookings_.empty()) return {};
  std::map<TimeS, std::vector<NodeIndex>> free_from;  // the lowest node last
  nodes_.for_each([&](std::size_t node) {
    free_from[profile_->idle_from(static_cast<NodeIndex>(node))].push_back(static_cast<NodeIndex>(node));
  });
  for (auto& [time, nodes] : free_from) std::ranges::reverse(nodes);
  std::ranges::stable_sort(bookings_, {}, &Booking::from);
  for (Booking& booking : bookings_) {
    while (booking.nodes.size() < booking.count) {
      const auto after = free_from.upper_bound(booking.from);
      FLURM_CHECK(after != free_from.begin(), "more nodes are booked than are free");
      std::vector<NodeIndex>& nodes = std::prev(after)->second;
      const std::size_t kept = nodes.size() - std::min<std::size_t>(nodes.size(), booking.count - booking.nodes.size());
      booking.nodes.insert(booking.nodes.end(), nodes.begin() + static_cast<std::ptrdiff_t>(kept), nodes.end());
      nodes.resize(kept);
      if (nodes.empty()) free_from.erase(std::prev(after));
    }
    std::ranges::sort(booking.nodes);
    std::vector<NodeIndex>& later = free_from[booking.until];
    later.insert(later.end(), booking.nodes.rbegin(), booking.nodes.rend());
  }
  return std::move(bookings_);
}

}  // namespace flurm::sched
