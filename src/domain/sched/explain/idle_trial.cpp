// sched/explain/idle_trial.cpp — see idle_trial.hpp.
#include "sched/explain/idle_trial.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

namespace flurm::sched {
namespace {

using model::JobReason;

constexpr std::int64_t kLongestPeriodS = std::int64_t{8} * 24 * 3600;  // of a recurring reservation, and a day
constexpr std::size_t kNodesLookedAtMax = 1'000'000;

/// It can end although neither the request nor the configuration changes.
bool is_transient(const Obstacle& obstacle) {
  using enum JobReason;
  return std::ranges::count(std::array{priority, resources, node_not_avail, max_powered_nodes}, obstacle.reason) != 0;
}

bool is_about_time(const Obstacle& obstacle) {
  return obstacle.reason == JobReason::reservation || obstacle.reason == JobReason::licenses;
}

bool misses_deadline(const model::Job& job, TimeS start) {
  const model::JobRequest& request = *job.request;
  const std::uint32_t minutes =
      request.time_min != 0 && request.time_min < kNoVal32 ? request.time_min : job.time_limit;
  return request.deadline && request.deadline < start + (minutes < kNoVal32 ? std::int64_t{minutes} * 60 : 1);
}

}  // namespace

IdleTrial::IdleTrial(const View& view, const Limits& limits, const model::Job& job, TimeS begin, Recurrence recurrence)
    : view_{.settings = view.settings, .nodes = view.nodes, .books = view.books},
      begin_(begin),
      horizon_(begin),
      passes_left_(
          std::clamp<std::size_t>(kNodesLookedAtMax / (view.nodes.size() + view.reservations.size() + 1), 250, 2000)),
      recurrence_(std::move(recurrence)) {
  view_.settings.backfill = true;
  limits_.powered_nodes_max = limits.powered_nodes_max;
  for (const JobId id : job.het ? job.het->components : std::vector<JobId>())
    if (const model::Job* part = view.pending.find(id.v))
      view_.pending.set(id.v, std::make_shared<const model::Job>(*part));
  view.nodes.for_each([&](std::uint64_t id, const auto& node) {
    const bool is_whole = node->usable() && model::gpus_out_of_service(*node).empty();
    if (is_whole || node->removed || node->base == model::NodeBase::future) return true;
    auto repaired = std::make_shared<model::Node>(*node);
    repaired->base = model::NodeBase::idle;
    repaired->flags = 0;
    repaired->health = nullptr;
    view_.nodes.set(id, std::move(repaired));
    return true;
  });
  for (const auto& partition : view.partitions) {
    auto opened = std::make_shared<model::Partition>(*partition);
    opened->state_up = model::partition_state::up;
    view_.partitions.push_back(std::move(opened));
  }
  view_.reservations = view.reservations;
  advance_reservations(begin);
  reservations_ = view_.reservations;
  for (const auto& each : reservations_) horizon_ = std::max(horizon_, each->period(begin).end);
  horizon_ = horizon_ + kLongestPeriodS;
}

void IdleTrial::advance_reservations(TimeS time) {
  int moves_left = 20'000;
  for (auto& each : view_.reservations) {
    if (!recurrence_ || !each->recurring() || each->period(time).end > time) continue;
    auto next = std::make_shared<model::Reservation>(*each);
    while (next->end <= time && moves_left-- > 0 && recurrence_(*next)) {
    }
    each = next->end > time ? std::move(next) : nullptr;
  }
  std::erase(view_.reservations, nullptr);
}

TimeS IdleTrial::next_chance(const std::vector<Obstacle>& obstacles, TimeS after) const {
  TimeS next;
  const auto consider = [&](TimeS time) { next = time > after && (!next || time < next) ? time : next; };
  for (const Obstacle& each : obstacles) {
    if (each.partition.empty() && !is_transient(each) && !is_about_time(each)) return {};
    consider(each.until);
    if (each.reason != JobReason::licenses) continue;
    for (const auto& reservation : view_.reservations)
      if (!reservation->licenses.empty()) consider(reservation->period(after).end);
  }
  return next;
}

IdleTrial::Verdict IdleTrial::run(const model::Job& job) {
  view_.pending.set(job.id.v, std::make_shared<const model::Job>(job));
  view_.reservations = reservations_;
  TimeS time = begin_;
  while (passes_left_ != 0) {
    --passes_left_;
    if (misses_deadline(job, time))
      return {{}, {{.reason = JobReason::deadline, .text = "The job cannot finish before its deadline."}}};
    advance_reservations(time);
    Explanation found = planner_.examine(view_, limits_, job.id, time);
    if (found.starts_now) return {.start = time, .has_started = true};
    const TimeS next = next_chance(found.obstacles, time);
    if (next && next <= horizon_) {
      time = next;
      continue;
    }
    std::erase_if(found.obstacles, [](const Obstacle& each) { return each.is_avoidable; });
    std::set<std::string> open, closed;  // partitions
    for (const Obstacle& each : found.obstacles) (is_transient(each) ? open : closed).insert(each.partition);
    if (closed.empty() || (!closed.contains("") && !std::ranges::includes(closed, open))) break;
    std::erase_if(found.obstacles, is_transient);
    if (std::ranges::any_of(found.obstacles, [](const Obstacle& each) { return !is_about_time(each); }))
      std::erase_if(found.obstacles, [](const Obstacle& each) { return each.partition.empty() && each.until; });
    for (Obstacle& each : found.obstacles)
      if (std::exchange(each.until, {})) each.text = "The job does not fit between the occurrences of a reservation.";
    return {{}, std::move(found.obstacles)};
  }
  return {time};
}

bool IdleTrial::starts_on_other_nodes(const model::Job& job) {
  constexpr std::size_t kKindsMax = 16;
  const auto kind_of = [](const model::Node& node) {
    return std::tuple(node.config.cpus, node.config.real_memory, node.config.threads, std::string(node.config.gres));
  };
  const PersistentMap<model::Node> all = view_.nodes;
  std::set<decltype(kind_of(std::declval<model::Node>()))> kinds;
  all.for_each([&](std::uint64_t, const auto& node) {
    kinds.insert(kind_of(*node));
    return kinds.size() < kKindsMax;
  });
  if (kinds.size() < 2) return false;
  view_.pending.set(job.id.v, std::make_shared<const model::Job>(job));
  view_.reservations.clear();
  const bool starts = std::ranges::any_of(kinds, [&](const auto& kind) {
    view_.nodes = all;
    all.for_each([&](std::uint64_t id, const auto& node) {
      if (kind_of(*node) == kind) return true;
      auto drained = std::make_shared<model::Node>(*node);
      drained->flags |= model::node_flag::drain;
      view_.nodes.set(id, std::move(drained));
      return true;
    });
    return !planner_.plan(view_, limits_, begin_).starts.empty();
  });
  view_.nodes = all;
  return starts;
}

}  // namespace flurm::sched
