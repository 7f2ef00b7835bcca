// sched/preempt/preemption.cpp — see preemption.hpp.
#include "sched/preempt/preemption.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <utility>

namespace flurm::sched {
namespace {

/// A job that goes and has not gone so long after KillWait may never go: others are preempted in its stead.
constexpr std::int64_t kPatienceS = 60;

constexpr std::size_t kAtBestMax = 16;  // each is as large as the cluster

/// The least number from 1 to `most` for which the test holds, which holds for all greater ones too; it is the last one
/// tested, and without one that is `most`. Small numbers come first: a test costs as much as its number.
template <class Test>
std::optional<std::size_t> least(std::size_t most, Test test) {
  if (most == 0) return std::nullopt;
  std::size_t low = 1, high = 1;
  for (; !test(high); high = std::min(4 * high, most)) {
    if (high == most) return std::nullopt;
    low = high + 1;
  }
  bool is_last = true;
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    is_last = test(middle);
    if (is_last)
      high = middle;
    else
      low = middle + 1;
  }
  if (!is_last && !test(high)) return std::nullopt;
  return high;
}

std::uint32_t count_on(const Victim& victim, const Bitmap& nodes) {
  return static_cast<std::uint32_t>(std::ranges::count_if(victim.nodes, [&](NodeIndex node) { return nodes.test(node); }));
}

}  // namespace

/// Some victims, and the nodes whose use has to be counted anew since they are these.
class Preemption::Trial {
 public:
  explicit Trial(std::size_t nodes) : changed_(nodes) {}

  /// The first so many of `row`.
  void choose(const Row& row, std::size_t count) {
    const auto same = static_cast<std::size_t>(std::ranges::mismatch(chosen_, row).in1 - chosen_.begin());
    for (; chosen_.size() > std::min(same, count); chosen_.pop_back()) {
      for (const model::Job* part : chosen_.back()->parts) ids_.erase(part->id.v);
      touch(*chosen_.back());
    }
    while (chosen_.size() < count) {
      chosen_.push_back(row[chosen_.size()]);
      for (const model::Job* part : chosen_.back()->parts) ids_.insert(part->id.v);
      touch(*chosen_.back());
    }
  }
  const Ids& ids() const { return ids_; }
  /// Since the last call.
  Bitmap changed_nodes() { return std::exchange(changed_, Bitmap(changed_.size())); }

 private:
  void touch(const Victim& victim) {
    for (NodeIndex node : victim.nodes) changed_.set(node);
  }
  Row chosen_;
  Ids ids_;
  Bitmap changed_;
};

Preemption::Preemption(const View& view, const Inventory& inventory, const model::PriorityScale* scale, TimeS now)
    : view_(view),
      inventory_(inventory),
      cluster_(inventory.cluster()),
      now_(now),
      victims_(std::make_shared<Victims>(view, inventory, scale, now)),
      future_(inventory.usage()) {
  Bitmap nodes(cluster_.size());
  view.active.for_each([&](std::uint64_t id, const auto& job) {
    if (!leaves(*job)) return true;
    gone_.insert(static_cast<std::uint32_t>(id));
    for (const Share& share : inventory_.holding(job->id).shares) nodes.set(share.node);
    return true;
  });
  recount_future(nodes);
}

bool Preemption::leaves(const model::Job& job) const {
  if (!job.state.completing() && !job.preempt_time) return false;
  if (job.state.running()) return true;  // the next tick ends it, however long ago its grace time ended in an outage
  return now_ - job.end_time < view_.settings.kill_wait_s + kPatienceS;
}

/// Where QOS preempt, a job takes the turn of the first one that it may preempt, or that such a one may, and so on.
std::vector<const QueueEntry*> Preemption::order(const Queue& queue) const {
  if (view_.settings.preempt.by != model::PreemptRule::By::qos) return {};
  const auto& entries = queue.entries();
  std::map<std::uint32_t, std::size_t> first;  // of each QOS
  for (std::size_t i = 0; i < entries.size(); ++i)
    if (i == 0 || entries[i].qos != entries[i - 1].qos) first.try_emplace(entries[i].qos, i);
  struct Turn {
    std::size_t at;
    std::uint32_t below;  // how many QOS stand below
  };
  std::map<std::uint32_t, Turn> turns;
  const auto turn_of = [&](auto&& self, std::uint32_t id) -> Turn {
    if (const auto known = turns.find(id); known != turns.end()) return known->second;
    Turn turn{entries.size(), 0};
    if (const acct::Qos* qos = victims_->books().qos.find_live(id))
      for (std::uint32_t each : qos->preempt) {
        if (each == id) continue;
        const Turn under = self(self, each);
        const auto own = first.find(each);
        turn.at = std::min({turn.at, under.at, own == first.end() ? turn.at : own->second});
        turn.below = std::max(turn.below, under.below + 1);
      }
    return turns[id] = turn;
  };
  if (std::ranges::all_of(first, [&](const auto& qos) { return turn_of(turn_of, qos.first).at == entries.size(); })) return {};
  struct Placed {
    std::size_t at;
    std::uint32_t below;
    const QueueEntry* entry;
  };
  std::vector<Placed> staying, moving;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const Turn turn = turn_of(turn_of, entries[i].qos);
    (turn.at < i ? moving : staying).push_back({std::min(i, turn.at), turn.below, &entries[i]});
  }
  const auto before = [](const Placed& a, const Placed& b) {
    return std::tuple(a.at, b.below, a.entry) < std::tuple(b.at, a.below, b.entry);
  };
  if (!std::ranges::is_sorted(moving, before)) std::ranges::sort(moving, before);
  std::vector<const QueueEntry*> out;
  out.reserve(entries.size());
  for (auto stays = staying.begin(), moves = moving.begin(); out.size() < entries.size();) {
    const bool takes_moved = moves != moving.end() && (stays == staying.end() || before(*moves, *stays));
    out.push_back((takes_moved ? moves++ : stays++)->entry);
  }
  return out;
}

void Preemption::add(const Holding& holding) {
  future_.add(holding);
  given_.push_back(holding);
  at_best_.clear();
}

void Preemption::recount_future(const Bitmap& nodes) { recount(future_, nodes, {std::array{&std::as_const(gone_)}, {}}); }

void Preemption::recount(Usage& usage, const Bitmap& nodes, const Without& without) const {
  if (nodes.none()) return;
  const auto is_gone = [&](JobId id) {
    return std::ranges::any_of(without.gone, [&](const Ids* ids) { return ids->contains(id.v); });
  };
  const auto standing_aside = [](Holding holding) {
    for (Share& share : holding.shares) std::ranges::fill(share.cores, 0);
    return holding;
  };
  nodes.for_each([&](std::size_t i) {
    const auto node = static_cast<NodeIndex>(i);
    usage.clear(node);
    inventory_.for_each_on(node, [&](JobId id, const Holding& holding, const Share& share) {
      if (is_gone(id)) return;
      if (!without.aside.contains(id.v)) return usage.add_to_node(holding, share);
      Share coreless = share;
      std::ranges::fill(coreless.cores, 0);
      const std::uint32_t exclusive_jobs = usage.at(node).exclusive_jobs;
      usage.add_to_node(holding, coreless);
      usage.at(node).exclusive_jobs = exclusive_jobs;
      ++usage.at(node).suspended_jobs;
    });
  });
  for (const Holding& holding : given_)
    for (const Share& share : holding.shares)
      if (nodes.test(share.node)) usage.add_to_node(holding, share);
  if (!usage.counts_partitions()) return;
  usage.clear_partitions();
  inventory_.for_each_held([&](JobId id, const Holding& holding) {
    if (!is_gone(id)) usage.add_to_partition(without.aside.contains(id.v) ? standing_aside(holding) : holding);
  });
  for (const Holding& holding : given_) usage.add_to_partition(holding);
}

Bitmap Preemption::nodes_of(const Holding& holding) const {
  Bitmap nodes(cluster_.size());
  for (const Share& share : holding.shares) nodes.set(share.node);
  return nodes;
}

/// Jobs that would be suspended leave their cores, but not their memory.
std::optional<Preemption::Way> Preemption::find_by_suspending(const Row& victims, const Fits& fits) const {
  if (victims.empty()) return std::nullopt;
  Usage usage = inventory_.usage();
  for (const Holding& holding : given_) usage.add(holding);
  Way way{.holding = {}, .jobs = {}, .free_at = now_, .at_once = true};
  Trial aside(cluster_.size());
  const auto fits_over = [&](std::size_t count) {
    aside.choose(victims, count);
    recount(usage, aside.changed_nodes(), {{}, aside.ids()});
    return fits(usage, way.holding);
  };
  return least(victims.size(), fits_over) ? std::optional(std::move(way)) : std::nullopt;
}

/// Who completes a place goes first in the next round, which may then do with fewer. Slurm orders the others by how
/// many of their nodes the place has, so that those go first which are of use.
std::optional<Preemption::Way> Preemption::find_by_ending(Row victims, const Row& to_suspend, const Fits& fits) {
  if (victims.empty()) return std::nullopt;
  const model::PreemptRule& rule = view_.settings.preempt;
  Way way;
  if (const auto known = at_best_.find({victims, to_suspend}); known != at_best_.end() && !fits(known->second, way.holding))
    return std::nullopt;

  // On future_ itself, which is put right afterwards: a copy would cost more than most searches.
  Trial going(cluster_.size()), aside(cluster_.size());
  const auto count_without = [&](std::size_t ended, std::size_t suspended) {
    going.choose(victims, ended);
    aside.choose(to_suspend, suspended);
    const std::array gone{&std::as_const(gone_), &going.ids()};
    recount(future_, going.changed_nodes() | aside.changed_nodes(), {gone, aside.ids()});
  };
  std::optional<std::size_t> count;
  for (std::uint32_t round = 0;; ++round) {
    count = least(victims.size(), [&](std::size_t ended) {
      count_without(ended, to_suspend.size());
      return fits(future_, way.holding);
    });
    if (!count && round == 0 && at_best_.size() < kAtBestMax) at_best_.emplace(std::pair(victims, to_suspend), future_);
    if (!count || round > rule.reorder_count || victims.size() <= round + 1) break;
    const auto last = victims.begin() + static_cast<std::ptrdiff_t>(*count) - 1;
    std::rotate(victims.begin(), last, last + 1);
    if (rule.strict_order) continue;
    const Bitmap place = nodes_of(way.holding);
    std::ranges::stable_sort(victims.begin() + 1, last + 1, std::ranges::greater{},
                             [&](const Victim* each) { return count_on(*each, place); });
  }
  count_without(0, 0);
  if (!count) return std::nullopt;
  const Bitmap place = nodes_of(way.holding);
  for (const Victim* each : std::span(victims).first(*count))
    if (count_on(*each, place) != 0) way.jobs.push_back(each->parts.front()->id);
  return way;
}

bool Preemption::may_help(const QueueEntry& entry, const model::Job& job) {
  return !gone_.empty() || !victims_->of(entry, job).empty();
}

bool Preemption::is_open_to(const QueueEntry& entry, const Victim& victim) const {
  return entry.priority >= victim.least_priority &&
         std::ranges::none_of(victim.parts, [&](const model::Job* part) { return gone_.contains(part->id.v); });
}

Preemption::Row Preemption::may_end_anywhere(const QueueEntry& entry, const model::Job& job) {
  Row row;
  for (const Victim& each : victims_->of(entry, job, true))
    if (each.mode != model::preempt_mode::suspend && is_open_to(entry, each)) row.push_back(&each);
  return row;
}

std::optional<Preemption::Way> Preemption::find_after(const QueueEntry& entry, const model::Job& job,
                                                      const std::vector<JobId>& ending, const Fits& fits) const {
  Preemption trial = *this;
  trial.take({.jobs = ending});
  std::optional<Way> way = trial.find(entry, job, fits);
  if (!way) return way;
  const Bitmap place = nodes_of(way->holding);
  const auto is_there = [&](const model::Job* part) { return place.intersects(nodes_of(inventory_.holding(part->id))); };
  for (const JobId id : ending)
    if (std::ranges::any_of(with_components(view_, *view_.active.find(id.v)), is_there)) way->jobs.push_back(id);
  return way;
}

std::optional<Preemption::Way> Preemption::find(const QueueEntry& entry, const model::Job& job, const Fits& fits) {
  Row to_suspend, to_end;
  for (const Victim& each : victims_->of(entry, job)) {
    if (!is_open_to(entry, each)) continue;
    if (each.mode != model::preempt_mode::suspend)
      to_end.push_back(&each);
    else if (view_.settings.preempt.gang() && job.request->reboot != 1)
      to_suspend.push_back(&each);
  }
  if (auto way = find_by_suspending(to_suspend, fits)) return way;
  std::optional<Way> way;
  if (Way waiting; !gone_.empty() && fits(future_, waiting.holding)) way = std::move(waiting);
  if (!way) way = find_by_ending(std::move(to_end), to_suspend, fits);
  if (way) way->free_at = free_at(entry, *way);
  return way;
}

std::optional<Preemption::Way> Preemption::reclaim(const QueueEntry& entry, const model::Job& job,
                                                   model::Licenses missing, const Fits& fits) {
  const auto takes_from = [&](const model::Job& holder) {
    bool helps = false;
    if (holder.state.completing()) return helps;  // it has returned them
    for (const auto& [name, count] : model::licenses_of(holder.licenses())) {
      const auto found = missing.find(name);
      if (found == missing.end() || count == 0) continue;
      helps = true;
      found->second -= std::min(found->second, count);
      if (found->second == 0) missing.erase(found);
    }
    return helps;
  };
  for (const std::uint32_t id : gone_) takes_from(*view_.active.find(id));
  Way holders;
  for (const Victim& each : victims_->of(entry, job)) {
    if (missing.empty()) break;
    if (each.mode == model::preempt_mode::suspend || !is_open_to(entry, each)) continue;
    bool helps = false;
    for (const model::Job* part : each.parts) helps = takes_from(*part) || helps;
    if (helps) holders.jobs.push_back(each.parts.front()->id);
  }
  if (!missing.empty()) return std::nullopt;
  Preemption trial = *this;
  trial.take(holders);
  std::optional<Way> way = trial.find(entry, job, fits);
  if (!way) return std::nullopt;
  way->at_once = false;
  way->jobs.insert(way->jobs.end(), holders.jobs.begin(), holders.jobs.end());
  way->free_at = free_at(entry, *way);
  return way;
}

/// When the last one has gone that is on these nodes, as far as anybody knows.
TimeS Preemption::free_at(const QueueEntry& entry, const Way& way) const {
  const TimeS soon{(now_.v / 60 + 1) * 60};  // so that plans stay as they are for a while
  TimeS at = soon;
  nodes_of(way.holding).for_each([&](std::size_t node) {
    inventory_.for_each_on(static_cast<NodeIndex>(node), [&](JobId id, const Holding&, const Share&) {
      if (gone_.contains(id.v)) at = std::max(at, inventory_.held_until(id));
    });
  });
  for (JobId id : way.jobs) at = std::max(at, now_ + victims_->grace_s(entry, *view_.active.find(id.v)));
  return at;
}

void Preemption::take(const Way& way) {
  Bitmap nodes(cluster_.size());
  for (JobId id : way.jobs)
    for (const model::Job* part : with_components(view_, *view_.active.find(id.v))) {
      gone_.insert(part->id.v);
      for (const Share& share : inventory_.holding(part->id).shares) nodes.set(share.node);
    }
  recount_future(nodes);
  at_best_.clear();
}

}  // namespace flurm::sched
