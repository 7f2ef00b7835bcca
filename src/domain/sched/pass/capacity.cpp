// sched/pass/capacity.cpp — see capacity.hpp.
#include "sched/pass/capacity.hpp"

#include <algorithm>

#include "acct/preemption.hpp"
#include "sched/pass/kept_nodes.hpp"
#include "sched/timeline/reserve.hpp"

namespace flurm::sched {
namespace {

/// Adds a reservation for the nodes that each one with REPLACE or REPLACE_DOWN is about to get. The leader
/// exchanges nodes only every few seconds, and on a busy cluster jobs would always be first. Those for the nodes that
/// jobs keep follow.
Reservable with_replacements(const View& view, const Inventory& inventory, TimeS now) {
  auto all = inventory.reservations();
  for (const auto& each : inventory.reservations()) {
    if (!each->has(model::resv_flag::replace | model::resv_flag::replace_down) || !each->active(now)) continue;
    auto coming = std::make_shared<model::Reservation>();
    coming->start = each->start;
    coming->end = each->end;
    coming->nodes = exchanged(view, inventory.cluster(), *each, now);
    std::erase_if(coming->nodes, [&](const model::ReservedNode& node) { return each->find(node.node) != nullptr; });
    if (!coming->nodes.empty()) all.push_back(std::move(coming));
  }
  reserve_kept_nodes(view, now, all);
  return all;
}

/// The cores of jobs that would be suspended, but are within their PreemptExemptTime. It is empty if there are none.
/// Source: slurm 26.05 src/plugins/select/cons_tres/job_test.c _add_exempt_cores().
std::vector<Word> exempt_cores(const View& view, const Inventory& inventory, TimeS now) {
  const model::PreemptRule& rule = view.settings.preempt;
  std::vector<Word> cores;
  if (!rule.gang() || rule.by != model::PreemptRule::By::partition) return cores;
  static const acct::Books kNoBooks;
  const acct::Books& books = view.books ? *view.books : kNoBooks;
  const Cluster& cluster = inventory.cluster();
  inventory.for_each_held([&](JobId id, const Holding& holding) {
    if (holding.partition >= cluster.partitions().size()) return;
    const model::Partition& partition = *cluster.partitions()[holding.partition].config;
    const model::Job& job = *view.active.find(id.v);
    if (!job.state.running() || acct::preemptable_from(rule, books, job, partition) <= std::max(now, job.start_time) ||
        acct::preempt_mode_of(rule, books, job, partition) != model::preempt_mode::suspend)
      return;
    cores.resize(cluster.size() * cluster.words());
    for (const Share& share : holding.shares) {
      const ConstCores held(share.cores);
      for (std::size_t w = 0; w < std::min(held.size(), cluster.words()); ++w)
        cores[share.node * cluster.words() + w] |= held[w];
    }
  });
  return cores;
}

}  // namespace

Capacity::Capacity(const PassInput& in, Usage& usage, Placer& placer, const Bitmap& available,
                   const AssocLimits& accounting)
    : in_(in),
      usage_(usage),
      placer_(placer),
      available_(available),
      limit_fit_(in, accounting, usage, placer),
      all_reservations_(with_replacements(in.view, in.inventory, in.now)) {
  placer_.watch(usage_);
  placer_.pack_shards(in.limits.policy.packs_shards);
  placer_.protect(exempt_cores(in.view, in.inventory, in.now));
}

ReservationAccess Capacity::access_for(const QueueEntry& entry, const Shape& shape) {
  if (reservations_.empty()) return {};
  return reservations_.access(in_.claim_of(entry, shape), in_.now, in_.now + in_.requested_s(entry));
}

/// A shape that has failed in this pass fails again, because the free resources only shrink.
Outcome Capacity::place_now(const QueueEntry& entry, const Shape& shape, Holding& holding) {
  const ReservationAccess access = access_for(entry, shape);
  const bool same_for_all = !shape.demand.same_user_only && !usage_.has_owner();
  const std::pair key{&shape, access.key};
  if (same_for_all)
    if (const auto known = failed_.find(key); known != failed_.end()) return known->second;
  const Outcome outcome = place_anywhere(entry, shape, access, available_, holding);
  if (outcome != Outcome::placed) return failed_[key] = outcome;
  const std::tuple kind{&shape, access.key, in_.queued(entry).claim_kind, entry.qos};
  if (!beyond_limits_.contains(kind) && !fit_limits(entry, shape, access, available_, holding))
    beyond_limits_.insert(kind);
  return outcome;
}

Outcome Capacity::place(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access,
                        const Bitmap& nodes, Holding& holding) {
  const Outcome outcome = place_anywhere(entry, shape, access, nodes, holding);
  if (outcome == Outcome::placed) fit_limits(entry, shape, access, nodes, holding);
  return outcome;
}

bool Capacity::fit_limits(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access,
                          const Bitmap& nodes, Holding& holding) {
  if (!(in_.view.settings.enforce & model::enforce_flag::limits)) return true;
  const FitsOn fits_on = [&](const Bitmap& some, Holding& trial) {
    return fits(entry, shape, access, usage_, nodes & some, trial);
  };
  if (!in_reservation(entry)) limit_fit_.spare(in_.job_of(entry), shape, fits_on, holding);  // Its nodes go first.
  return limit_fit_.obey(in_.job_of(entry), shape, fits_on, holding);
}

Outcome Capacity::place_anywhere(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access,
                                 const Bitmap& nodes, Holding& holding) {
  using Closed = ReservationAccess::Closed;
  const std::uint32_t user = in_.job_of(entry).request->user_id;
  if (access.key == 0) return placer_.place(shape, user, usage_, nodes, holding);
  if (access.closed == Closed::later || access.closed == Closed::ended) return Outcome::reserved;
  const bool has_own = in_reservation(entry);
  if (has_own && access.closed == Closed::maintenance) return Outcome::maintenance;
  const Bitmap open = access.closed == Closed::no ? nodes & access.nodes : Bitmap(in_.cluster.size());
  placer_.bar(access.barred.get());
  const bool is_flex = has_own && !reservations_.config(entry.reservation).binds();
  const Bitmap reserved = is_flex ? shape.nodes & open & reservations_.nodes(entry.reservation) : Bitmap();
  const bool fits_reserved = is_flex && placer_.fits(shape, user, usage_, reserved, holding);
  const Outcome outcome = fits_reserved
                              ? Outcome::placed
                              : placer_.place(shape, user, usage_, open, holding, has_own ? &access.nodes : nullptr);
  if (is_flex && !fits_reserved && outcome == Outcome::placed) {
    const auto fits_on = [&](const Bitmap& some, Holding& trial) {
      return placer_.fits(shape, user, usage_, some, trial);
    };
    prefer_nodes(shape, reserved, fits_on, holding);
  }
  placer_.bar(nullptr);
  if (outcome == Outcome::never && access.overlap) return Outcome::reserved;
  if (outcome == Outcome::not_available && access.closed == Closed::maintenance) return Outcome::maintenance;
  return outcome;
}

bool Capacity::fits(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access, const Usage& usage,
                    const Bitmap& nodes, Holding& holding) {
  Bitmap open = shape.nodes & nodes;
  if (access.key != 0) {
    if (access.closed != ReservationAccess::Closed::no) return false;
    open &= access.nodes;
    placer_.bar(access.barred.get());
  }
  const bool is_placed = placer_.fits(shape, in_.job_of(entry).request->user_id, usage, open, holding);
  placer_.bar(nullptr);
  return is_placed;
}

const std::optional<Holding>& Capacity::when_idle(const Shape& shape) {
  const auto [at, added] = when_idle_.try_emplace(&shape);
  if (added) at->second = placer_.place_when_idle(shape, shape.nodes & in_.inventory.usable());
  return at->second;
}

}  // namespace flurm::sched
