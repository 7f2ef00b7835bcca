// sched/timeline/profile.cpp — steps of use over time, node by node.
#include "sched/timeline/profile.hpp"

#include <algorithm>
#include <bit>
#include <iterator>

namespace flurm::sched {
namespace {

/// No label has this number: labels' are odd.
constexpr std::uint64_t kSeveralLabels = 2;

std::uint32_t free_count(ConstCores all, ConstCores busy) {
  std::uint32_t free = 0;
  for (std::size_t w = 0; w < all.size(); ++w) free += count_bits(all[w] & ~busy[w]);
  return free;
}

/// What is held at either time, each as often as where it is held more often.
void unite(std::vector<model::GresShare>& held, const std::vector<model::GresShare>& more) {
  for (const model::GresShare& share : more)
    if (std::ranges::count(held, share) < std::ranges::count(more, share)) held.push_back(share);
}

std::size_t step_at(const Timeline& line, TimeS time) {
  if (line.steps.size() == 1 || line.steps[1].from > time) return 0;  // mostly the present is asked for
  if (line.steps.back().from <= time) return line.steps.size() - 1;
  const auto after = std::ranges::upper_bound(line.steps, time, {}, &Timeline::Step::from);
  return after == line.steps.begin() ? 0 : static_cast<std::size_t>(after - line.steps.begin()) - 1;
}

TimeS least_of_eight(std::span<const TimeS> times, std::size_t eight) {
  std::int64_t least = kNever.v;
  for (const TimeS time : times.subspan(eight * 8, 8)) least = std::min(least, time.v);
  return TimeS{least};
}

}  // namespace

/// From the last end backwards: each step holds what the one after it holds, and what ends in between.
Timeline make_timeline(const Cluster& cluster, NodeIndex node, std::vector<HeldShare>& held) {
  std::ranges::sort(held, [](const HeldShare& a, const HeldShare& b) { return b.until < a.until; });
  const std::size_t words = cluster.words();
  Timeline line;
  std::size_t step = 1;
  for (std::size_t at = 0; at < held.size(); ++at) step += at == 0 || held[at].until != held[at - 1].until ? 1U : 0U;
  line.steps.resize(step);
  line.busy.resize(step * words);
  NodeUse use;
  CoreSet busy(words);
  const auto add_step = [&](TimeS from) {
    line.steps[--step] = {from, free_count(cluster.cores(node), busy), use};
    std::ranges::copy(busy, &line.busy[step * words]);
  };
  for (std::size_t at = 0; at < held.size();) {
    const TimeS until = held[at].until;
    add_step(until);
    for (; at < held.size() && held[at].until == until; ++at)
      add_use(use, busy, *held[at].holding, held[at].holding->shares[held[at].share]);
  }
  add_step(TimeS{0});
  return line;
}

Timeline& Profile::own_line(NodeIndex node) {
  touched_.push_back(node);
  if (!changed_[node]) {
    constexpr std::size_t kMoreSteps = 2;  // that a reservation begins
    Timeline& line = *(changed_[node] = std::make_unique<Timeline>());
    line.steps.reserve(running_[node].steps.size() + kMoreSteps);
    line.busy.reserve(running_[node].busy.size() + kMoreSteps * words_);
    line = running_[node];
  }
  return *changed_[node];
}

std::size_t Profile::split(Timeline& line, TimeS time) const {
  const std::size_t step = step_at(line, time);
  if (line.steps[step].from >= time) return step;
  Timeline::Step copy = line.steps[step];
  copy.from = time;
  line.steps.insert(line.steps.begin() + static_cast<std::ptrdiff_t>(step + 1), copy);
  const auto words = static_cast<std::ptrdiff_t>(words_);
  line.busy.resize(line.busy.size() + words_);
  const auto mask = line.busy.begin() + static_cast<std::ptrdiff_t>(step) * words;
  std::copy_backward(mask, line.busy.end() - words, line.busy.end());  // the step's own stays, and is there twice
  return step + 1;
}

void Profile::add(Timeline& line, std::size_t first, std::size_t end, const Holding& holding, const Share& share) {
  closes_unit_ = closes_unit_ || holding.whole_units;
  for (std::size_t step = first; step < end; ++step) {
    const Cores busy{line.busy.data() + step * words_, words_};
    add_use(line.steps[step].use, busy, holding, share);
    line.steps[step].free_cores = free_count(cluster_.cores(share.node), busy);
  }
}

void Profile::hold(const Holding& holding, TimeS until) {
  std::vector<NodeIndex>& ending = planned_changes_[until];
  for (const Share& share : holding.shares) {
    Timeline& line = own_line(share.node);
    add(line, 0, split(line, until), holding, share);
    ending.push_back(share.node);
  }
}

void Profile::reserve(const Holding& holding, TimeS from, TimeS until) {
  std::vector<NodeIndex>& beginning = planned_changes_[from];
  std::vector<NodeIndex>& ending = planned_changes_[until];
  for (const Share& share : holding.shares) {
    Timeline& line = own_line(share.node);
    const std::size_t first = split(line, from);
    add(line, first, split(line, until), holding, share);
    line.reservations.emplace_back(from, until);
    if (holding.whole_node) add_wall(share.node, from, until);
    beginning.push_back(share.node);
    ending.push_back(share.node);
  }
}

void Profile::reserve_whole(const Holding& holding, TimeS from, TimeS until) {
  Holding whole{.partition = holding.partition,
                .sharing = holding.sharing,
                .whole_node = true,
                .user_exclusive = holding.user_exclusive,
                .whole_units = holding.whole_units,
                .user = holding.user,
                .label = holding.label};
  whole.shares.reserve(holding.shares.size());
  for (const Share& share : holding.shares)
    whole.shares.push_back({share.node, share.cpus, share.memory_mib, CoreSet(cluster_.cores(share.node))});
  reserve(whole, from, until);
}

void Profile::add_wall(NodeIndex node, TimeS from, TimeS until) {
  walls_.resize(running_.size());
  std::vector<std::pair<TimeS, TimeS>>& walls = walls_[node];
  const auto after = std::ranges::upper_bound(walls, std::pair(from, until));
  if (after != walls.begin() && std::prev(after)->second == from)
    std::prev(after)->second = until;
  else
    walls.emplace(after, from, until);
}

bool Profile::reserved(NodeIndex node, TimeS from, TimeS until) const {
  const auto meets = [&](const auto& r) { return r.first < until && from < r.second; };
  return changed_[node] && std::ranges::any_of(changed_[node]->reservations, meets);
}

TimeS Profile::earliest(NodeIndex node, const NodeNeed& need, TimeS from, std::int64_t duration_s) const {
  const Timeline& line = this->line(node);
  const std::vector<Timeline::Step>& steps = line.steps;
  for (std::size_t step = step_at(line, from); step < steps.size(); ++step) {
    if (!fits(steps[step], node, need)) continue;
    const TimeS start = std::max(from, steps[step].from);
    if (line.reservations.empty()) return start;
    std::size_t next = step + 1;
    while (next < steps.size() && steps[next].from < start + duration_s && fits(steps[next], node, need)) ++next;
    if (next == steps.size() || steps[next].from >= start + duration_s) return start;
    step = next;
  }
  return kNever;
}

Profile::Bounds Profile::bounds_of_running(std::vector<NodeNeed> needs) const {
  const std::size_t words = (running_.size() + 63) / 64;
  constexpr std::size_t kNeedsMax = 256;
  if (memory_ && memory_->by_needs.size() > kNeedsMax) memory_->by_needs.clear();
  for (NodeNeed& need : needs)
    for (GresNeed& gres : need.gres)
      for (std::string_view* text : {&gres.name, &gres.type})
        if (memory_) *text = *memory_->names.emplace(*text).first;
  Memory::Known fresh;
  auto& [bounds, versions] = memory_ ? memory_->by_needs[needs] : fresh;
  bounds.times.resize(words * 64, kNever);
  for (NodeIndex node = 0; node < running_.size(); ++node) {
    if (!versions.empty() && versions[node] == memory_->versions[node]) continue;
    const std::vector<Timeline::Step>& steps = running_[node].steps;
    const NodeNeed& need = needs[cluster_.node(node).kind];
    const auto first = std::ranges::find_if(steps, [&](const Timeline::Step& step) { return fits(step, node, need); });
    bounds.times[node] = first != steps.end() ? first->from : kNever;
  }
  if (memory_) versions = memory_->versions;
  bounds.least_of_8.clear();
  bounds.least_of_64.clear();
  for (std::size_t eight = 0; eight < words * 8; ++eight)
    bounds.least_of_8.push_back(least_of_eight(bounds.times, eight));
  for (std::size_t word = 0; word < words; ++word)
    bounds.least_of_64.push_back(least_of_eight(bounds.least_of_8, word));
  return bounds;
}

const Profile::Bounds& Profile::not_before(std::vector<NodeNeed> needs, TimeS now, std::int64_t duration_s) {
  for (NodeNeed& need : needs) need.memory_mib = 0;
  const auto [at, is_new] = bounds_.try_emplace(std::move(needs));
  auto& [by_kind, kept] = *at;
  if (is_new) kept.of_running = bounds_of_running(by_kind);
  const auto least_s = static_cast<std::int64_t>(std::bit_floor(static_cast<std::uint64_t>(duration_s)));
  Bounds& bounds = kept.by_duration.try_emplace(least_s, kept.of_running).first->second;
  const auto renew = [&](NodeIndex node) {
    const TimeS time = earliest(node, by_kind[cluster_.node(node).kind], std::max(now, bounds.times[node]), least_s);
    if (std::exchange(bounds.times[node], time) == time) return;
    bounds.least_of_8[node / 8] = least_of_eight(bounds.times, node / 8);
    bounds.least_of_64[node / 64] = least_of_eight(bounds.least_of_8, node / 64);
  };
  const std::span<const NodeIndex> touched = touched_since(std::exchange(bounds.version, version()));
  if (touched.size() <= changed_.size()) {
    std::ranges::for_each(touched, renew);
  } else {
    for (NodeIndex node = 0; node < changed_.size(); ++node)
      if (changed_[node]) renew(node);
  }
  return bounds;
}

Profile::Filled Profile::fill(Usage& usage, NodeIndex node, TimeS from, TimeS until) const {
  const Timeline& line = this->line(node);
  std::size_t step = step_at(line, from);
  const auto busy = [&](std::size_t s) { return ConstCores{line.busy.data() + s * words_, words_}; };
  NodeUse& use = usage.at(node) = line.steps[step].use;
  Cores all = usage.busy(node);
  std::ranges::copy(busy(step), all.begin());
  const auto begin_of = [&](std::size_t s) { return s < line.steps.size() ? line.steps[s].from : kNever; };
  Filled filled{begin_of(step), begin_of(step + 1), begin_of(step), kNever, line.steps[step].free_cores};
  if (!line.reservations.empty()) {
    for (++step; step < line.steps.size() && line.steps[step].from < until; ++step) {
      filled.until_after = line.steps[step].from;
      filled.free_cores = std::min(filled.free_cores, line.steps[step].free_cores);
      const NodeUse& more = line.steps[step].use;
      use.memory_mib = std::max(use.memory_mib, more.memory_mib);
      use.unshared_jobs = std::max(use.unshared_jobs, more.unshared_jobs);
      use.exclusive_jobs = std::max(use.exclusive_jobs, more.exclusive_jobs);
      use.unit_jobs = std::max(use.unit_jobs, more.unit_jobs);
      if (more.user != kNoVal32) use.user = use.user == kNoVal32 || use.user == more.user ? more.user : kInfinite32;
      if (more.jobs != 0)
        use.only_user = use.jobs == 0 || use.only_user == more.only_user ? more.only_user : kInfinite32;
      if (more.jobs != 0) use.label = use.jobs == 0 || use.label == more.label ? more.label : kSeveralLabels;
      use.jobs = std::max(use.jobs, more.jobs);
      unite(use.gres, more.gres);
      const ConstCores taken = busy(step);
      for (std::size_t w = 0; w < words_; ++w) all[w] |= taken[w];
    }
    filled.until_most = begin_of(step);
  }
  return filled;
}

TimeS Profile::last_change(NodeIndex node, TimeS time) const {
  return line(node).steps[step_at(line(node), time)].from;
}

TimeS Profile::next_change(const Bitmap& nodes, TimeS after) {
  if (running_changes_.empty()) {
    for (NodeIndex node = 0; node < running_.size(); ++node)
      for (const Timeline::Step& step : std::span(running_[node].steps).subspan(1))
        running_changes_.emplace_back(step.from, node);
    std::ranges::sort(running_changes_, {}, &Change::first);
  }
  const auto is_meant = [&](NodeIndex node) { return nodes.test(node); };
  const auto running = std::ranges::find_if(std::ranges::upper_bound(running_changes_, after, {}, &Change::first),
                                            running_changes_.end(), is_meant, &Change::second);
  const TimeS first = running == running_changes_.end() ? kNever : running->first;
  for (auto at = planned_changes_.upper_bound(after); at != planned_changes_.end() && at->first < first; ++at)
    if (std::ranges::any_of(at->second, is_meant)) return at->first;
  return first;
}

}  // namespace flurm::sched
