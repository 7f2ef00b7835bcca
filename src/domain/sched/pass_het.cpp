// sched/pass_het.cpp — heterogeneous jobs in a pass: their components start together or not at all.
//
// The whole job has the turn of its first component. Where there is no room for all of them, each keeps the earliest
// place that backfill finds for it: what becomes free first is not given to others while it waits for the rest.
// Components have nodes of their own, without which srun cannot start a step over several of them.
#include <algorithm>
#include <numeric>

#include "sched/pass.hpp"
#include "sched/select/topology.hpp"

namespace flurm::sched {

using model::JobReason;

void Pass::find_components() {
  if (!queue_.has_components()) return;
  for (const QueueEntry& entry : queue_.entries()) {
    if (!entry.component) continue;
    const model::HetPart& het = *job_of(entry).het;
    std::vector<Component>& components = components_[het.leader().v];
    components.resize(het.components.size());
    components[het.offset].push_back(&entry);
  }
}

const std::vector<Pass::Component>* Pass::components_of(const QueueEntry& first) const {
  const auto found = components_.find(first.id.v);
  if (found == components_.end()) return nullptr;
  const auto ready = [&](const Component& component) {
    return !component.empty() && queue_.jobs()[component.front()->job].begin <= now_;
  };
  return std::ranges::all_of(found->second, ready) ? &found->second : nullptr;
}

void Pass::order_components() {
  using model::HetPriority;
  if (components_.empty() || limits_.het_priority == HetPriority::first) return;
  const auto combined = [&](const std::vector<Component>& components, std::uint32_t QueueEntry::* field) {
    std::vector<std::uint32_t> values;
    for (const Component& component : components)
      for (const QueueEntry* entry : component) values.push_back(entry->*field);
    if (limits_.het_priority == HetPriority::min) return std::ranges::min(values);
    if (limits_.het_priority == HetPriority::max) return std::ranges::max(values);
    return static_cast<std::uint32_t>(std::accumulate(values.begin(), values.end(), std::uint64_t{0}) / values.size());
  };
  std::vector<const QueueEntry*> others;
  std::vector<std::pair<QueueEntry, const QueueEntry*>> moved;  // each with a copy that has its rank
  for (std::size_t i = 0; i < queue_.entries().size(); ++i) {
    const QueueEntry* entry = order_.empty() ? &queue_.entries()[i] : order_[i];
    const auto* components = entry->component ? components_of(*entry) : nullptr;
    if (!components) {
      others.push_back(entry);
      continue;
    }
    QueueEntry& rank = moved.emplace_back(*entry, entry).first;
    rank.tier = combined(*components, &QueueEntry::tier);
    rank.priority = combined(*components, &QueueEntry::priority);
    for (const Component& component : *components)
      if (rank.reservation == kNoReservation) rank.reservation = component.front()->reservation;
  }
  std::ranges::stable_sort(moved, comes_before, [](const auto& each) { return each.first; });
  order_.clear();
  auto next = others.begin();
  for (const auto& [rank, entry] : moved) {
    while (next != others.end() && comes_before(**next, rank)) order_.push_back(*next++);
    order_.push_back(entry);
  }
  order_.insert(order_.end(), next, others.end());
}

bool Pass::stop_together(const std::vector<std::pair<const QueueEntry*, Holding>>& places) {
  AssocLimits assoc_limits = assoc_limits_;
  for (const auto& [entry, holding] : places) {
    const model::Job& job = job_of(*entry);
    JobReason limit = assoc_limits.before(job, entry->partition);
    if (limit == JobReason::none) limit = assoc_limits.after(job, entry->partition, holding);
    if (limit != JobReason::none) {
      for (const auto& each : places) answer(each.first->job, limit);
      stop(*entry, limit);
      return true;
    }
    assoc_limits.begin(job, entry->partition, holding);
  }
  return false;
}

void Pass::start_together(const QueueEntry& first) {
  const auto* components = components_of(first);
  if (!components) return;  // one is held, or waits for a job or a time
  const auto tell_all = [&](JobReason reason) {
    for (const Component& component : *components) answer(component.front()->job, reason);
  };
  // Components are on different nodes: only rows and blocks make one a matter of the next.
  const auto has_units = [](const PartitionInfo& partition) { return partition.topology->has_units(); };
  std::optional<Usage> trial;
  if (usage_.counts_partitions() || std::ranges::any_of(cluster_.partitions(), has_units)) trial = usage_;
  Bitmap taken(cluster_.size());
  LicensePool licenses = licenses_;
  std::vector<std::pair<const QueueEntry*, Holding>> places;
  std::optional<Preemption> preemption;  // a copy once it is needed, kept if it lets all of them in
  std::vector<Preempted> preempted;
  bool at_once = true;
  for (const Component& component : *components) {
    bool placed = false, never = true;
    for (const QueueEntry* entry : component) {
      if (!entry->shape || blocked_[entry->partition] || is_deferred(*entry)) {
        never = false;
        continue;
      }
      const TimeS until = now_ + duration_s(job_of(*entry).time_limit, &partition_of(*entry));
      const Claim claim = claim_of(*entry, *entry->shape);
      if (!choose_licenses(*entry, licenses) || !within_layers(*entry)) {
        if (plans_licenses(*entry)) held_back_.add(first);
        return tell_all(JobReason::licenses);
      }
      ReservationAccess access;
      if (!reservations_.empty()) access = reservations_.access(claim, now_, until);
      if (access.closed != ReservationAccess::Closed::no) {
        never = false;
        continue;
      }
      Bitmap nodes = access.key == 0 ? available_ : available_ & access.nodes;
      nodes.and_not(taken);
      Holding holding;
      placer_.bar(access.barred.get());
      const std::uint32_t user = job_of(*entry).request->user_id;
      const Usage& used = trial ? *trial : usage_;
      const Shape* spared = without_nodes(bootable(*entry), entry->reservation, avoidance_of(job_of(*entry)).avoided);
      const bool fits_elsewhere =
          spared && spared != &bootable(*entry) && placer_.fits(*spared, user, used, spared->nodes & nodes, holding);
      const Outcome outcome =
          fits_elsewhere ? Outcome::placed : placer_.place(bootable(*entry), user, used, nodes, holding);
      placer_.bar(nullptr);
      never = never && outcome == Outcome::never && taken.none();
      if (outcome == Outcome::busy && preemption_) {
        if (!preemption) preemption.emplace(*preemption_);
        auto way = preemption->find(*entry, job_of(*entry), [&](const Usage& usage, Holding& place) {
          return fits_beside(*entry, bootable(*entry), access, usage, nodes, place);
        });
        if (!way) continue;
        preemption->take(*way);
        for (JobId each : way->jobs) preempted.push_back({each, first.id, partition_of(*entry).name});
        at_once = at_once && way->at_once;
        holding = std::move(way->holding);
      } else if (outcome != Outcome::placed) {
        continue;
      }
      if (!take_layers(*entry, holding, licenses)) return tell_all(JobReason::licenses);
      if (trial) trial->add(holding);
      for (const Share& share : holding.shares) taken.set(share.node);
      take_licenses(*entry, licenses);
      places.emplace_back(entry, std::move(holding));
      placed = true;
      break;
    }
    if (placed) continue;
    if (never) return tell_all(JobReason::bad_constraints);
    tell_all(JobReason::resources);
    held_back_.add(first);
    if (!blocks_nothing(first)) block(first.partition);
    return;
  }
  if (stop_together(places)) return;
  if (preemption) preemption_.emplace(std::move(*preemption));
  plan_.preempted.insert(plan_.preempted.end(), preempted.begin(), preempted.end());
  for (auto& [entry, holding] : places) {
    if (at_once) {
      start(*entry, kNoVal32, std::move(holding));
      answers_[entry->job].started = true;
    } else {
      answer(entry->job, JobReason::resources);
      answers_[entry->job].makes_way = true;
      take_place(*entry, std::move(holding));
    }
  }
}

Pass::Spent Pass::plan_together(const QueueEntry& first, Backfill& slots, Allowance allowance) {
  const auto* components = components_of(first);
  if (!components) return {};
  std::vector<std::pair<const QueueEntry*, Holding>> places;
  std::vector<TimeS> starts;
  Bitmap taken(cluster_.size());
  LicensePool licenses = licenses_;
  Spent spent;
  for (const Component& component : *components) {
    const QueueEntry* at = nullptr;
    std::optional<Backfill::Slot> best;
    for (const QueueEntry* entry : component) {
      if (!entry->shape) continue;
      if (allowance.plans != 0) ++spent.plans;
      ++plan_.backfill.tried;
      Claim claim = claim_of(*entry, bootable(*entry));
      if (taken.any()) claim.without = &taken;
      auto slot = find_slot(*entry, claim, slots, {planned_s(*entry), allowance.plans == 0});
      if (!slot || (best && best->start <= slot->start)) continue;
      best = std::move(slot);
      at = entry;
    }
    if (!at || (best->start == now_ && !choose_licenses(*at, licenses))) return spent;
    if (best->start == now_ && !take_layers(*at, best->holding, licenses)) return spent;
    if (best->start == now_) take_licenses(*at, licenses);
    for (const Share& share : best->holding.shares) taken.set(share.node);
    starts.push_back(best->start);
    places.emplace_back(at, std::move(best->holding));
  }
  const TimeS together = std::ranges::max(starts);
  if (together == now_ && stop_together(places)) return spent;
  for (std::size_t i = 0; i < places.size(); ++i) {
    auto& [entry, holding] = places[i];
    if (take_slot(*entry, slots, {starts[i], holding}, planned_s(*entry))) spent.reservations = 1;
    answers_[entry->job].started = together == now_;
    if (together == now_)
      start(*entry, kNoVal32, std::move(holding));
    else
      answer_planned(entry->job, forecast_of(*entry, together + allowance.backlog_s, holding));
  }
  return together == now_ ? Spent{} : spent;
}

}  // namespace flurm::sched
