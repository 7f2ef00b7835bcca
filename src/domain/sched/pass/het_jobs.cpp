// sched/pass/het_jobs.cpp — see het_jobs.hpp.
#include "sched/pass/het_jobs.hpp"

#include <algorithm>
#include <numeric>

#include "sched/select/topology.hpp"

namespace flurm::sched {
namespace {

model::JobReason limit_on(AssocLimits& accounting, const model::Job& job, const QueueEntry& entry,
                          const Holding& holding) {
  const model::JobReason limit = accounting.before(job, entry.partition);
  return limit != model::JobReason::none ? limit : accounting.after(job, entry.partition, holding);
}

/// Whether limits and budgets admit a component after those that have their `places`.
bool is_admitted(const PassInput& in, AssocLimits accounting, const auto& places, const QueueEntry& entry,
                 const Holding& holding) {
  for (const auto& [other, held] : places) accounting.begin(in.job_of(*other), other->partition, held);
  return limit_on(accounting, in.job_of(entry), entry, holding) == model::JobReason::none;
}

}  // namespace

using model::JobReason;

/// What the components that are placed so far would take.
struct HetJobs::Trial {
  Bitmap nodes;
  LicensePool licenses;
  Places places{};
  std::optional<Usage> usage{};            // Only rows and blocks let one component affect the nodes of the next.
  std::optional<Preemption> preemption{};  // It is copied when it is needed, and kept if all components fit.
  std::vector<Preempted> preempted{};
  bool at_once = true;
};

HetJobs::HetJobs(const PassInput& in, const Parts& parts) : in_(in), parts_(parts) {
  if (!in_.queue.has_components()) return;
  for (const QueueEntry& entry : in_.queue.entries()) {
    if (!entry.component) continue;
    const model::HetPart& het = *in_.job_of(entry).het;
    std::vector<Component>& components = components_[het.leader().v];
    components.resize(het.components.size());
    components[het.offset].push_back(&entry);
  }
}

const std::vector<HetJobs::Component>* HetJobs::components_of(const QueueEntry& first) const {
  const auto found = components_.find(first.id.v);
  if (found == components_.end()) return nullptr;
  const auto ready = [&](const Component& component) {
    return !component.empty() && in_.queued(*component.front()).begin <= in_.now;
  };
  return std::ranges::all_of(found->second, ready) ? &found->second : nullptr;
}

void HetJobs::reorder(std::vector<const QueueEntry*>& order) const {
  using model::HetPriority;
  if (components_.empty() || in_.limits.het_priority == HetPriority::first) return;
  const auto combined = [&](const std::vector<Component>& components, std::uint32_t QueueEntry::* field) {
    std::vector<std::uint32_t> values;
    for (const Component& component : components)
      for (const QueueEntry* entry : component) values.push_back(entry->*field);
    if (in_.limits.het_priority == HetPriority::min) return std::ranges::min(values);
    if (in_.limits.het_priority == HetPriority::max) return std::ranges::max(values);
    return static_cast<std::uint32_t>(std::accumulate(values.begin(), values.end(), std::uint64_t{0}) / values.size());
  };
  std::vector<const QueueEntry*> others;
  std::vector<std::pair<QueueEntry, const QueueEntry*>> moved;  // The copy has the combined rank.
  for (std::size_t i = 0; i < in_.queue.entries().size(); ++i) {
    const QueueEntry* entry = order.empty() ? &in_.queue.entries()[i] : order[i];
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
  order.clear();
  auto next = others.begin();
  for (const auto& [rank, entry] : moved) {
    while (next != others.end() && comes_before(**next, rank)) order.push_back(*next++);
    order.push_back(entry);
  }
  order.insert(order.end(), next, others.end());
}

bool HetJobs::stop_at_limit(const Places& places) {
  AssocLimits accounting = parts_.accounting;
  for (const auto& [entry, holding] : places) {
    const model::Job& job = in_.job_of(*entry);
    if (const JobReason limit = limit_on(accounting, job, *entry, holding); limit != JobReason::none) {
      for (const auto& each : places) parts_.decisions.set_reason(each.first->job, limit);
      return parts_.blocking.stop_at(*entry, limit);
    }
    accounting.begin(job, entry->partition, holding);
  }
  return false;
}

JobReason HetJobs::place(const QueueEntry& first, const Component& component, Trial& trial) {
  Placer& placer = parts_.capacity.placer();
  Avoidance& avoidance = parts_.shapes.avoidance();
  bool may_ever_fit = false;
  for (const QueueEntry* entry : component) {
    if (!entry->shape || parts_.blocking.is_blocked(entry->partition) || parts_.blocking.is_deferred(*entry)) {
      may_ever_fit = true;
      continue;
    }
    if (!parts_.licenses.choose(*entry, trial.licenses) || !parts_.licenses.layers().narrowed(*entry)) {
      if (in_.plans_licenses(*entry)) parts_.blocking.hold_back(first);
      return JobReason::licenses;
    }
    const ReservationAccess access = parts_.capacity.access_for(*entry, *entry->shape);
    if (access.closed != ReservationAccess::Closed::no) {
      may_ever_fit = true;
      continue;
    }
    Bitmap nodes = parts_.blocking.available();
    if (access.key != 0) nodes &= access.nodes;
    nodes.and_not(trial.nodes);
    Holding holding;
    placer.bar(access.barred.get());
    const model::Job& job = in_.job_of(*entry);
    const std::uint32_t user = job.request->user_id;
    const Usage& usage = trial.usage ? *trial.usage : parts_.capacity.usage();
    const Shape& shape = parts_.shapes.bootable(*entry);
    const Shape* spared = avoidance.without(shape, entry->reservation, avoidance.of(job).avoided);
    const bool fits_elsewhere =
        spared && spared != &shape && placer.fits(*spared, user, usage, spared->nodes & nodes, holding);
    const Outcome outcome = fits_elsewhere ? Outcome::placed : placer.place(shape, user, usage, nodes, holding);
    const FitsOn fits_on = [&](const Bitmap& some, Holding& other) {
      return placer.fits(shape, user, usage, shape.nodes & nodes & some, other);
    };
    if (outcome == Outcome::placed) parts_.capacity.limit_fit().obey(job, shape, fits_on, holding);
    placer.bar(nullptr);
    may_ever_fit = may_ever_fit || outcome != Outcome::never || trial.nodes.any();
    const auto prefers_next_qos = [&](const Holding& held) {
      return entry != component.back() && !job.request->qos_list.empty() &&
             !is_admitted(in_, parts_.accounting, trial.places, *entry, held);
    };
    if (outcome == Outcome::busy && parts_.preemption) {
      if (!trial.preemption) trial.preemption.emplace(*parts_.preemption);
      auto way = trial.preemption->find(*entry, job, parts_.capacity.fit_test(*entry, shape, access, nodes));
      if (!way || prefers_next_qos(way->holding)) continue;
      trial.preemption->take(*way);
      for (const JobId each : way->jobs) trial.preempted.push_back({each, first.id, in_.partition_of(*entry).name});
      trial.at_once = trial.at_once && way->at_once;
      holding = std::move(way->holding);
    } else if (outcome != Outcome::placed || prefers_next_qos(holding)) {
      continue;
    }
    if (!parts_.licenses.take_from(trial.licenses, *entry, holding)) return JobReason::licenses;
    if (trial.usage) trial.usage->add(holding);
    for (const Share& share : holding.shares) trial.nodes.set(share.node);
    trial.places.emplace_back(entry, std::move(holding));
    return JobReason::none;
  }
  return may_ever_fit ? JobReason::resources : JobReason::bad_constraints;
}

void HetJobs::start(const QueueEntry& first) {
  const auto* components = components_of(first);
  if (!components) return;  // One is held, or waits for a job or a time.
  Trial trial{Bitmap(in_.cluster.size()), parts_.licenses.pool()};
  const auto has_units = [](const PartitionInfo& partition) { return partition.topology->has_units(); };
  if (parts_.capacity.usage().counts_partitions() || std::ranges::any_of(in_.cluster.partitions(), has_units))
    trial.usage = parts_.capacity.usage();
  for (const Component& component : *components) {
    const JobReason reason = place(first, component, trial);
    if (reason == JobReason::none) continue;
    for (const Component& each : *components) parts_.decisions.set_reason(each.front()->job, reason);
    if (reason != JobReason::resources) return;
    parts_.blocking.hold_back(first);
    if (!parts_.blocking.blocks_nothing(first)) parts_.blocking.block(first.partition);
    return;
  }
  if (stop_at_limit(trial.places)) return;
  if (trial.preemption) parts_.preemption.emplace(std::move(*trial.preemption));
  std::ranges::copy(trial.preempted, std::back_inserter(parts_.decisions.plan().preempted));
  for (auto& [entry, holding] : trial.places) {
    if (trial.at_once) {
      parts_.starts.start(*entry, kNoVal32, std::move(holding));
      parts_.decisions.edit(entry->job).started = true;
    } else {
      parts_.decisions.set_reason(entry->job, JobReason::resources);
      parts_.decisions.edit(entry->job).awaits_victims = true;
      parts_.starts.hold(*entry, std::move(holding));
    }
  }
}

Spent HetJobs::plan(const QueueEntry& first, SlotSearch& slots, Allowance allowance) {
  const auto* components = components_of(first);
  if (!components) return {};
  Places places;
  std::vector<TimeS> starts;
  Bitmap taken(in_.cluster.size());
  LicensePool licenses = parts_.licenses.pool();
  Spent spent;
  for (const Component& component : *components) {
    const QueueEntry* at = nullptr;
    std::optional<Backfill::Slot> best;
    for (const QueueEntry* entry : component) {
      if (!entry->shape) continue;
      if (allowance.plans != 0) ++spent.plans;
      ++parts_.decisions.plan().backfill.tried;
      Claim claim = in_.claim_of(*entry, parts_.shapes.bootable(*entry));
      if (taken.any()) claim.without = &taken;
      auto slot = slots.find(*entry, claim, {parts_.run_times.planned_s(*entry), allowance.plans == 0});
      if (!slot || (best && best->start <= slot->start)) continue;
      best = std::move(slot);
      at = entry;
    }
    if (!at || (best->start == in_.now && !parts_.licenses.choose(*at, licenses))) return spent;
    if (best->start == in_.now && !parts_.licenses.take_from(licenses, *at, best->holding)) return spent;
    for (const Share& share : best->holding.shares) taken.set(share.node);
    starts.push_back(best->start);
    places.emplace_back(at, std::move(best->holding));
  }
  const TimeS together = std::ranges::max(starts);
  if (together == in_.now && stop_at_limit(places)) return spent;
  for (std::size_t i = 0; i < places.size(); ++i) {
    auto& [entry, holding] = places[i];
    if (slots.take(*entry, {starts[i], holding}, parts_.run_times.planned_s(*entry))) spent.reservations = 1;
    parts_.decisions.edit(entry->job).started = together == in_.now;
    if (together == in_.now)
      parts_.starts.start(*entry, kNoVal32, std::move(holding));
    else
      parts_.decisions.set_forecast(entry->job,
                                    parts_.run_times.forecast_of(*entry, together + allowance.backlog_s, holding));
  }
  return together == in_.now ? Spent{} : spent;
}

}  // namespace flurm::sched
