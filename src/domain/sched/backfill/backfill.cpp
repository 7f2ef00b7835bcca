// sched/backfill/backfill.cpp — search for the earliest slot.
#include "sched/backfill/backfill.hpp"

#include <algorithm>
#include <utility>

#include "sched/backfill/free_counts.hpp"
#include "sched/select/topology.hpp"
#include "sched/timeline/inventory.hpp"

namespace flurm::sched {
namespace {

NodeNeed least_need(const Demand& d, const NodeInfo& node) {
  NodeNeed need;
  const std::uint32_t per_core = cpus_per_core(d, node);
  std::uint32_t cpus = std::max<std::uint32_t>(d.cpus_per_node, std::uint32_t{d.tasks_per_node} * d.cpus_per_task);
  if (d.asked_max_nodes == 1 && !d.overcommit) cpus = std::max({cpus, d.min_cpus, d.tasks * d.cpus_per_task});
  need.cores = std::max((cpus + per_core - 1) / per_core, 1u);
  if (d.whole_node) need.cores = 1;  // idle nodes have them all
  if (d.counts_memory) need.memory_mib = d.memory_per_cpu ? d.memory_mib * cpus : d.memory_mib;
  need.idle = d.whole_node || d.idle_nodes_only || d.sharing == Sharing::exclusive;
  for (const model::GresRequest& wish : d.gres) need.gres.push_back(least_of(wish));
  return need;
}

/// What jobs of one partition share, or may use together, is known for the present only: where nothing is planned.
bool is_beside_own(const Demand& d) {
  return d.sharing == Sharing::row || d.partition_cpus_per_node_max != kInfinite32 ||
         d.partition_cpus_per_socket_max != kInfinite32;
}

/// A bit for each of eight times that is not after `until`: without branches, which the processor could not foresee.
Word at_most(const TimeS* times, TimeS until) {
  Word early = 0;
#pragma GCC unroll 8
  for (std::size_t bit = 0; bit < 8; ++bit) early |= Word{times[bit].v <= until.v} << bit;
  return early;
}

/// Visits those of the nodes that may have room by `latest()`, which may fall with each visit.
template <class Latest, class Visit>
void for_each_until(const Bitmap& nodes, const Profile::Bounds& bounds, Latest latest, Visit visit) {
  TimeS until = latest();
  const TimeS* times = bounds.times.data();
  for (std::size_t word = 0; word < bounds.least_of_64.size(); ++word) {
    if (bounds.least_of_64[word].v > until.v) continue;
    for (Word eights = at_most(&bounds.least_of_8[word * 8], until); eights != 0; eights &= eights - 1) {
      const std::size_t first = word * 64 + static_cast<std::size_t>(std::countr_zero(eights)) * 8;
      for (Word rest = nodes.words()[word] >> first % 64 & at_most(times + first, until); rest != 0; rest &= rest - 1) {
        const std::size_t node = first + static_cast<std::size_t>(std::countr_zero(rest));
        if (times[node].v > until.v) continue;
        visit(node);
        until = latest();
      }
    }
  }
}

/// In each part of the cluster the nodes that have room first, as many as a job needs at least.
class FirstReady {
 public:
  FirstReady(const Demand& d, const Parts& parts, std::vector<ReadyNodes>& memory)
      : nodes_wanted_(d.min_nodes), cpus_wanted_(d.overcommit ? 0 : d.min_cpus), parts_(parts), found_(memory) {
    if (found_.size() < parts.count()) found_.resize(parts.count());
    for (ReadyNodes& each : std::span(found_).first(parts.count())) {
      each.heap.clear();
      each.cpus = 0;
    }
  }

  /// `at` is before enough_at().
  void add(NodeIndex node, TimeS at, std::uint32_t its_cpus) {
    auto& [nodes, cpus] = found_[parts_.of(node)];
    nodes.emplace_back(at, its_cpus);
    std::ranges::push_heap(nodes);
    cpus += its_cpus;
    while (nodes.size() > nodes_wanted_ && cpus - nodes.front().second >= cpus_wanted_) {
      cpus -= nodes.front().second;
      std::ranges::pop_heap(nodes);
      nodes.pop_back();
    }
    if (nodes.size() >= nodes_wanted_ && cpus >= cpus_wanted_) enough_at_ = std::min(enough_at_, nodes.front().first);
  }
  /// Before that time no part has enough nodes, and enough CPUs even if the nodes that have room were all free.
  TimeS enough_at() const { return enough_at_; }

 private:
  std::uint64_t nodes_wanted_, cpus_wanted_;
  const Parts& parts_;
  std::vector<ReadyNodes>& found_;
  TimeS enough_at_ = kNever;
};

}  // namespace

bool Backfill::place_at(const Shape& shape, std::uint32_t user, TimeS start, std::int64_t duration_s,
                        Holding& holding) {
  if (is_beside_own(shape.demand) && start == now_) {
    Bitmap unplanned = fit_;
    fit_.for_each([&](std::size_t i) {
      if (profile_.reserved(static_cast<NodeIndex>(i), start, start + duration_s)) unplanned.clear(i);
    });
    return placer_.fits(shape, user, usage_, unplanned, holding);
  }
  std::uint64_t cpus = 0;
  fit_.for_each([&](std::size_t i) {  // this also shows them in the window
    const auto node = static_cast<NodeIndex>(i);
    cpus += std::uint64_t{window_->free_cores(node)} * cluster_.node(node).cpus_per_core;
  });
  if (needs_free_cores(shape.demand) && cpus < shape.demand.min_cpus) return false;  // the placer would try many ways
  const Topology& topology = *cluster_.partitions()[shape.partition].topology;
  if (topology.has_units() && (shape.demand.whole_units || usage_.has_closed_unit() || profile_.closes_unit()))
    for (NodeIndex i = 0; i < cluster_.size(); ++i) window_->show(i);  // who is beside them in their blocks matters too
  return place_in_window(shape, user, start, holding);
}

bool Backfill::has_room(const Claim& claim, NodeIndex node, TimeS from, std::int64_t duration_s) {
  return window_->has_room(node, needs_[cluster_.node(node).kind]) &&
         (reservations_.empty() || reservations_.node_open(claim, node, from, duration_s) == from);
}

bool Backfill::place_as_before(const Claim& claim, std::int64_t duration_s, Slot& slot) {
  window_->move(slot.start, slot.start + duration_s);
  // Also those outside fit_: the placer looks at all nodes of a block, and has_room() brings them up to date.
  for (const NodeIndex node : profile_.touched_since(std::exchange(fit_in_, profile_.version())))
    if (!has_room(claim, node, slot.start, duration_s)) fit_.clear(node);
  return place_in_window(*claim.shape, claim.request->user_id, slot.start, slot.holding);
}

bool Backfill::place_in_window(const Shape& shape, std::uint32_t user, TimeS start, Holding& holding) {
  if (!placer_.fits(shape, user, window_->usage(), fit_, holding)) return false;
  const auto was_idle = [&](const Share& share) { return profile_.last_change(share.node, start) != start; };
  if (start != now_ && std::ranges::any_of(holding.shares, was_idle)) move_to_last_freed(shape, user, start, holding);
  return true;
}

void Backfill::move_to_last_freed(const Shape& shape, std::uint32_t user, TimeS start, Holding& holding) {
  const std::size_t needed = holding.shares.size();
  if (!fit_.has_at_least(needed + 1)) return;
  std::vector<std::pair<std::int64_t, NodeIndex>> nodes;  // with the time for which they have been free
  nodes.reserve(fit_.count());
  fit_.for_each([&](std::size_t i) {
    const auto node = static_cast<NodeIndex>(i);
    const bool is_required = shape.required.size() != 0 && shape.required.test(i);
    nodes.emplace_back(is_required ? -1 : start - profile_.last_change(node, start), node);
  });
  for (const std::size_t count : {needed, 2 * needed}) {  // nodes differ, so the first ones may not be enough
    if (count >= nodes.size()) break;
    std::ranges::nth_element(nodes, nodes.begin() + static_cast<std::ptrdiff_t>(count));
    Bitmap last(cluster_.size());
    for (const auto& each : std::span(nodes).first(count)) last.set(each.second);
    Holding found;
    if (placer_.fits(shape, user, window_->usage(), last, found) && found.shares.size() == needed &&
        !found.boot_features) {
      holding = std::move(found);
      return;
    }
  }
}

/// When the node has room and no reservation bars it.
TimeS Backfill::ready_at(const Claim& claim, NodeIndex node, const NodeNeed& need, TimeS from,
                         std::int64_t duration_s) const {
  TimeS ready = profile_.earliest(node, need, from, duration_s);
  if (reservations_.empty()) return ready;
  while (ready < kNever) {
    const TimeS open = reservations_.node_open(claim, node, ready, duration_s);
    if (open == ready) break;
    ready = profile_.earliest(node, need, open, duration_s);
  }
  return ready;
}

TimeS Backfill::required_ready_at(const Claim& claim, TimeS from, std::int64_t duration_s) const {
  claim.shape->required.for_each([&](std::size_t i) {
    const auto node = static_cast<NodeIndex>(i);
    if (from < kNever) from = ready_at(claim, node, needs_[cluster_.node(node).kind], from, duration_s);
  });
  return from;
}

Backfill::Backfill(const Inventory& inventory, Placer& placer, Profile& profile, Reservations& reservations,
                   const Usage& usage, KeptPlan& kept, TimeS now)
    : cluster_(inventory.cluster()),
      usable_(inventory.usable()),
      placer_(placer),
      profile_(profile),
      reservations_(reservations),
      usage_(usage),
      now_(now),
      known_until_(inventory.known_until()),
      kept_(kept),
      named_(cluster_.size()),
      fit_(cluster_.size()) {
  kept_.begin(inventory);
}

Backfill::~Backfill() {
  placer_.watch_also(nullptr);
  kept_.end();
}

std::optional<Backfill::Slot> Backfill::find(const Claim& claim, const Search& search) {
  const Shape& shape = *claim.shape;
  const Demand& d = shape.demand;
  allowed_ = shape.nodes;
  allowed_ &= usable_;
  if (claim.without) allowed_.and_not(*claim.without);
  if (d.max_nodes < d.min_nodes || !allowed_.has_at_least(d.min_nodes) || d.min_nodes == 0) return std::nullopt;
  if (shape.required.size() != 0 && !shape.required.subset_of(allowed_)) return std::nullopt;
  if (auto sample = sample_for(claim))
    if (const NodeCounts* counts = counts_for(!search.is_out_of_turn))
      return find_by_counts(claim, *counts, std::move(sample), search);
  if (!search.is_out_of_turn) name_nodes(allowed_);
  return find_by_names(claim, search);
}

bool Backfill::is_local(const Demand& d) const {
  return reservations_.empty() && !d.same_user_only && !usage_.has_owner() && !is_beside_own(d) && !d.whole_units &&
         !usage_.has_closed_unit() && !profile_.closes_unit();
}

KeptPlan::EntryPtr Backfill::still_holds(const Claim& claim, std::int64_t duration_s) {
  KeptPlan::EntryPtr entry = kept_.find(claim.job, claim.shape, duration_s);
  if (!entry || entry->start <= now_ || entry->tries >= exact_tries_left_) return nullptr;
  const auto has_room_by_then = [&](NodeIndex node) {
    return allowed_.test(node) &&
           profile_.earliest(node, needs_[cluster_.node(node).kind], now_, duration_s) <= entry->start;
  };
  return std::ranges::any_of(kept_.changed(), has_room_by_then) ? nullptr : entry;
}

std::optional<Backfill::Slot> Backfill::find_by_names(const Claim& claim, const Search& search) {
  const Demand& d = claim.shape->demand;
  const std::uint32_t warning = std::uint32_t{claim.request->warn_flags} << 16 | claim.request->warn_time;
  const SearchKey key{claim.shape, search.duration_s, claim.own, reservations_.empty() ? 0 : warning};
  const bool for_any_user = !d.same_user_only && !usage_.has_owner();
  TimeS from = std::max(now_, search.earliest);
  if (const auto before = searched_.find(key); before != searched_.end() && for_any_user)
    from = std::max(from, before->second);
  if (search.now_only && from != now_) return std::nullopt;
  needs_.clear();
  for (NodeIndex node : cluster_.kinds()) needs_.push_back(least_need(d, cluster_.node(node)));
  const bool may_keep = claim.job.v != 0 && !search.now_only && search.earliest <= now_ && is_local(d);
  if (auto entry = may_keep ? still_holds(claim, search.duration_s) : nullptr) {
    ++taken_over_;
    exact_tries_left_ -= entry->tries;
    searched_[key] = entry->start;
    return Slot{.start = entry->start, .found = std::move(entry)};
  }
  const int tries_left = exact_tries_left_;
  std::optional<Slot> slot = search_timelines(claim, key, search, from);
  if (slot && may_keep && slot->start != now_ && exact_tries_left_ > 0 && fit_for_ == key && fit_in_ == profile_.version())
    slot->found = std::make_shared<const KeptPlan::Entry>(claim.job, claim.shape, slot->start,
                                                          slot->start + search.duration_s, std::move(slot->holding),
                                                          fit_, tries_left - exact_tries_left_);
  return slot;
}

std::optional<Backfill::Slot> Backfill::search_timelines(const Claim& claim, const SearchKey& key, const Search& search,
                                                         TimeS from) {
  const Shape& shape = *claim.shape;
  const Demand& d = shape.demand;
  const std::uint32_t user = claim.request->user_id;
  const std::int64_t duration_s = search.duration_s;
  const bool now_only = search.now_only;
  const bool is_restricted = claim.without || search.earliest > now_;  // so its result says nothing about other jobs
  const bool same_for_all = !d.same_user_only && !usage_.has_owner() && !is_restricted;
  if (!window_) {
    placer_.watch_also(&window_.emplace(cluster_, profile_).usage());
    ready_.resize(cluster_.size());
  }
  const bool last_was_taken = std::exchange(found_in_, profile_.version()) != profile_.version();
  if (last_was_taken) found_.clear();
  const bool repeats = same_for_all && reservations_.empty() && !now_only;
  if (const auto known = found_.find({key, user}); repeats && known != found_.end() && known->second.start == from) return known->second;

  Slot slot{.start = from};
  const bool is_as_before = fit_for_ == key && same_for_all && fit_at_ == from;
  if (is_as_before && place_as_before(claim, duration_s, slot)) return slot;
  fit_for_.reset();

  ++searches_;
  const Profile::Bounds& not_before = profile_.not_before(needs_, now_, duration_s);
  const Parts parts = shape.counted.empty() ? cluster_.partitions()[shape.partition].topology->parts_for(d) : Parts{};
  if (reservations_.empty() && d.sharing != Sharing::row)
    from = std::max(from, std::ranges::min(not_before.least_of_64));
  const TimeS limit = now_ + kFarAhead;
  for (std::int64_t jump_s = 0; from < limit;) {
    if (now_only && from != now_) break;
    ReservationAccess access;
    if (!reservations_.empty()) {
      access = reservations_.access(claim, from, from + duration_s);
      if (access.closed != ReservationAccess::Closed::no) {
        if (access.closed == ReservationAccess::Closed::ended) break;
        const TimeS open = access.until > from ? access.until : reservations_.next_end(from);
        from = std::max(open, from + 1);
        continue;
      }
    }
    const bool may_share = d.sharing == Sharing::row && from == now_;
    if (const TimeS least = may_share ? from : required_ready_at(claim, from, duration_s); least > from) {
      from = least;
      continue;
    }
    fit_.clear_all();
    window_->move(from, from + duration_s);
    FirstReady first(d, parts, first_ready_);
    const auto latest = [&] { return may_share ? kNever : now_only ? from : std::max(from, first.enough_at() - 1); };
    for_each_until(allowed_, not_before, latest, [&](std::size_t i) {
      if (claim.own != kNoReservation && !access.nodes.test(i)) return;
      const auto node = static_cast<NodeIndex>(i);
      Ready& known = ready_[i];
      if (!may_share && (known.search != searches_ || known.at < from)) {
        if (first.enough_at() == from) {  // when the others have room does not matter any more
          if (has_room(claim, node, from, duration_s)) fit_.set(i);
          return;
        }
        const TimeS least = profile_.past_walls(node, std::max(from, not_before.times[i]), duration_s);
        if (least > latest()) return;
        known = {searches_, ready_at(claim, node, needs_[cluster_.node(node).kind], least, duration_s)};
      }
      TimeS ready = may_share ? from : known.at;
      if (may_share && access.key != 0 && !access.nodes.test(i)) ready = reservations_.next_end(from);
      if (ready == from) fit_.set(i);
      if (ready < first.enough_at()) first.add(node, ready, cluster_.node(node).cpus);
    });
    if (const TimeS least = first.enough_at(); least > from) {
      if (now_only) break;  // nodes that become free later were not looked at
      from = least;
      continue;
    }
    slot.start = from;
    placer_.bar(access.barred.get());
    const bool placed = place_at(shape, user, from, duration_s, slot.holding);
    placer_.bar(nullptr);
    if (placed) {
      if (!is_restricted) searched_[key] = from;
      if (same_for_all && reservations_.empty() && !is_beside_own(d)) fit_for_ = key;
      fit_in_ = profile_.version();
      fit_at_ = from;
      if (repeats && from != now_ && !last_was_taken) found_[{key, user}] = slot;
      return slot;
    }
    // A change at a time for the jobs at the head of the queue; in leaps when this has cost enough.
    if (!now_only && exact_tries_left_-- <= 0) jump_s = std::max<std::int64_t>(2 * jump_s, 30);
    const TimeS change = std::min(profile_.next_change(allowed_, from), reservations_.next_end(from));
    from = std::max(change, from + jump_s);
  }
  if (!is_restricted) searched_[key] = std::max(from, now_ + 1);
  return std::nullopt;
}

bool Backfill::take(const Slot& slot, std::int64_t duration_s, bool keeps_guess) {
  const Holding& holding = slot.resources();
  NodeCounts* counts = slot.sample ? counts_with(holding.shares.front().node) : nullptr;
  const auto is_unknown = [&](const Share& share) { return slot.start >= known_until_[share.node]; };
  const bool guessed = slot.start >= now_ + kWithoutLimitS ||
                       (counts ? slot.start >= counts->known_until() : std::ranges::any_of(holding.shares, is_unknown));
  if (guessed && !keeps_guess) return false;
  const TimeS end = slot.start + duration_s;
  if (slot.start == now_) {
    hold(holding, end);
  } else if (counts) {
    counts->reserve({booked_.size(), static_cast<std::uint32_t>(holding.shares.size()), slot.start, end});
    booked_.push_back({slot.sample});
  } else if (slot.found && slot.found->end == end) {
    reserve(slot.found);
  } else {
    reserve({.start = slot.start, .end = end, .holding = holding});
  }
  return true;
}

void Backfill::hold(const Holding& holding, TimeS until) {
  if (NodeCounts* counts = counts_with(holding.shares.front().node)) counts->hold(holding, until);
  profile_.hold(holding, until);
  kept_.record(std::make_shared<const KeptPlan::Entry>(KeptPlan::Entry{.end = until, .holding = holding}));
}

void Backfill::reserve(KeptPlan::EntryPtr entry) {
  for (const Share& share : entry->holding.shares) named_.set(share.node);
  if (entry->holding.shares.size() == 1 && !entry->holding.whole_node)
    profile_.reserve(entry->holding, entry->start, entry->end);
  else
    profile_.reserve_whole(entry->holding, entry->start, entry->end);
  kept_.record(std::move(entry));
}

Bitmap Backfill::unplanned(std::int64_t duration_s) {
  name_nodes(usable_);
  Bitmap nodes = usable_;
  named_.for_each([&](std::size_t i) {
    if (profile_.reserved(static_cast<NodeIndex>(i), now_, now_ + duration_s)) nodes.clear(i);
  });
  return nodes;
}

TimeS Backfill::next_change() { return profile_.next_change(usable_, now_); }

}  // namespace flurm::sched
