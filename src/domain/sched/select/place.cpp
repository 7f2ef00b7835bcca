// sched/select/place.cpp — from a shape and the nodes' use to a placement.
#include "sched/select/place.hpp"

#include <algorithm>
#include <map>

#include "sched/select/choose.hpp"
#include "sched/select/distribute.hpp"
#include "sched/select/gpu_cores.hpp"
#include "sched/select/required_cpus.hpp"
#include "sched/select/shard_packing.hpp"
#include "sched/select/topology.hpp"

namespace flurm::sched {
namespace {

constexpr std::uint32_t kNoVersion = 0xffffffff;

/// MaxCPUsPerSocket: leaves as many free cores as the partition, whose jobs hold `busy` (may be null), may still have.
void limit_sockets(std::uint32_t cpus_max, const NodeInfo& node, const Word* busy, Cores free) {
  for (std::uint32_t first = 0; first < node.core_count(); first += node.cores) {
    std::uint32_t held = busy ? count(ConstCores(busy, free.size()), first, node.cores) : 0;
    for (std::uint32_t core = first; core < first + node.cores; ++core) {
      const bool counted = busy && has(ConstCores(busy, free.size()), core);  // and free, where jobs share cores
      if (has(free, core) && !counted && ++held > cpus_max / node.cpus_per_core) clear(free, core);
    }
  }
}

auto avoided_gpus_on(const Demand& demand, NodeIndex node) {
  return std::ranges::equal_range(demand.avoided_gpus, node, {}, &NodeGpu::node);
}

/// See Offer::near_gpus.
std::uint8_t near_gpus(const std::vector<GresRoom>& rooms, const NodeInfo& node, ConstCores free) {
  std::uint64_t sum = 0;
  for (const GresRoom& room : rooms) {
    if (room.wish->name != "gpu" || room.wish->per_job <= 1) continue;
    std::uint64_t near = room.total;
    for (std::uint32_t s = 0; s < room.by_socket.size(); ++s)
      if (count(free, s * node.cores, node.cores) == 0) near -= std::min(near, room.by_socket[s]);
    sum += room.most != 0 ? std::min(near, room.most) : near;
  }
  return static_cast<std::uint8_t>(std::min<std::uint64_t>(sum, 0xff));
}

/// --mem-per-gpu.
std::uint64_t memory_for(const Demand& demand, const std::vector<model::GresShare>& gres) {
  std::uint64_t memory = 0;
  for (const model::GresShare& share : gres) {
    std::uint64_t each = 0;
    for (const model::GresRequest& wish : demand.gres)
      if (share.name == wish.name && (wish.type.empty() || wish.type == share.type || demand.all_gres))
        each = std::max(each, wish.memory_each_mib);
    memory += each * share.used_up();
  }
  return memory;
}

}  // namespace

Placer::Placer(const Cluster& cluster)
    : cluster_(cluster), empty_(cluster), offers_(cluster.size()), free_(cluster.size() * cluster.words()) {}

void Placer::watch(const Usage& usage) {
  watched_ = &usage;
  for (Kept& kept : kept_) kept.demand = nullptr;
  kept_for_one_.clear();
}

void Placer::watch_also(const Usage* usage) {
  also_watched_ = usage;
  also_kept_for_one_.clear();
}

Outcome Placer::place(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& available,
                      Holding& holding, const Bitmap* within) {
  const Demand& d = shape.demand;
  const bool has_required = shape.required.size() != 0;
  if (d.max_nodes < d.min_nodes) return Outcome::node_limit;
  const Bitmap all = within ? shape.nodes & *within : shape.nodes;
  if (all.none()) return Outcome::never;
  if (has_required) {
    if (!shape.required.subset_of(all)) return Outcome::never;
    if (!shape.required.subset_of(available)) return Outcome::not_available;
  }
  const Bitmap nodes = all & available;
  if (fits(shape, user, usage, nodes, holding)) return Outcome::placed;
  if (possible_in_service(shape, nodes)) return Outcome::busy;
  if (!possible(shape, all)) return Outcome::never;
  if (requests_gpus(d) && !possible_in_service(shape, all)) return Outcome::not_available;
  bool some_busy = false;
  nodes.for_each([&](std::size_t i) {
    const NodeUse& use = usage.at(static_cast<NodeIndex>(i));
    some_busy = some_busy || (d.idle_nodes_only ? use.jobs : use.exclusive_jobs) != 0;
  });
  return some_busy ? Outcome::busy : Outcome::not_available;
}

std::uint32_t Placer::nodes_when_idle(const Shape& shape, const Bitmap& nodes) {
  Holding trial;
  const bool is_placed = place_in(shape, kNoVal32, empty_, nodes, {.nodes_only = true, .counts_all_gpus = true}, trial);
  return is_placed ? static_cast<std::uint32_t>(trial.shares.size()) : 0;
}

bool Placer::possible_in_service(const Shape& shape, const Bitmap& nodes) {
  Holding trial;
  return place_in(shape, kNoVal32, empty_, nodes, {.nodes_only = true}, trial);
}

std::optional<Holding> Placer::place_when_idle(const Shape& shape, const Bitmap& nodes) {
  Holding trial;
  if (!place_in(shape, kNoVal32, empty_, nodes, {}, trial)) return std::nullopt;
  return trial;
}

bool Placer::fits(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& nodes, Holding& holding) {
  return place_in(shape, user, usage, nodes, {}, holding);
}

bool Placer::place_in(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& nodes, Aim aim,
                      Holding& holding) {
  const Demand& demand = shape.demand;
  if (demand.max_nodes < demand.min_nodes || !nodes.has_at_least(std::max(demand.min_nodes, 1u))) return false;
  if (shape.required.size() != 0 && !shape.required.subset_of(nodes)) return false;
  if (!shape.boots.empty()) return place_booting(shape, user, usage, nodes, aim, holding);
  if (!shape.counted.empty()) return place_counted(shape, user, usage, nodes, aim, holding);
  const Bitmap* required = shape.required.size() != 0 ? &shape.required : nullptr;
  if (shape.alternatives.empty())
    return attempt({shape.demand, nodes, required, usage, shape.partition, user, aim, false}, holding);
  for (const Bitmap& alternative : shape.alternatives) {
    const Bitmap some = nodes & alternative;
    if (some.any() && attempt({shape.demand, some, required, usage, shape.partition, user, aim, false}, holding))
      return true;
  }
  return false;
}

/// First on nodes that are as the job wants them; then also on idle ones that a reboot makes so.
bool Placer::place_booting(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& nodes,
                           Aim aim, Holding& holding) {
  const Bitmap* required = shape.required.size() != 0 ? &shape.required : nullptr;
  const auto fits_on = [&](const Bitmap& some) {
    return some.any() && attempt({shape.demand, some, required, usage, shape.partition, user, aim, false}, holding);
  };
  if (fits_on(nodes & shape.ready)) return true;
  if (!shape.may_boot && !aim.nodes_only) return false;
  for (const Shape::Boot& boot : shape.boots) {
    Bitmap some = nodes & boot.nodes;
    (nodes & boot.to_boot).for_each([&](std::size_t i) {
      const auto node = static_cast<NodeIndex>(i);
      if (!usage.idle(node) || (!aim.nodes_only && !cluster_.node(node).may_boot)) some.clear(i);
    });
    if (!fits_on(some)) continue;
    holding.boot_features = &boot.features;
    return true;
  }
  return false;
}

/// First so many nodes of each counted feature; then the rest, with those required.
bool Placer::place_counted(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& nodes,
                           Aim aim, Holding& holding) {
  Bitmap picked(nodes.size());
  for (const Constraint::Counted& counted : shape.counted) {
    Demand part = shape.demand;
    part.node_counts.clear();
    part.listed_tasks.clear();
    part.min_nodes = part.wanted_nodes = part.min_cpus = counted.count;
    if (part.tasks_per_node != 0) part.tasks = counted.count * part.tasks_per_node;
    Bitmap some = nodes & counted.nodes;
    if (shape.counted_apart) some.and_not(picked);
    const Bitmap* required = !shape.counted_apart && picked.any() ? &picked : nullptr;
    if (!attempt({part, some, required, usage, shape.partition, user, aim, true}, holding)) return false;
    for (const Share& share : holding.shares) picked.set(share.node);
  }
  Demand rest = shape.demand;
  if (shape.required.size() != 0) picked |= shape.required;
  const auto count = static_cast<std::uint32_t>(picked.count());
  rest.min_cpus = std::max(rest.min_cpus, count);
  rest.min_nodes = std::max(rest.min_nodes, count);
  rest.wanted_nodes = std::max(rest.min_nodes, rest.wanted_nodes);
  if (rest.wanted_nodes > rest.max_nodes) return false;
  return attempt({rest, nodes, &picked, usage, shape.partition, user, aim, true}, holding);
}

/// Its present jobs leave no room for this one, cores apart.
/// Source: slurm 22.05 select/cons_common job_test.c _verify_node_state(), node_scheduler.c filter_by_node_owner().
bool Placer::is_unfit(const Attempt& a, NodeIndex node) const {
  const Demand& d = a.demand;
  std::uint64_t need = d.memory_mib;
  if (d.memory_per_cpu) need *= std::max({d.tasks_per_node, d.cpus_per_node, d.cpus_per_task});
  const NodeUse& use = a.usage.at(node);
  if (d.counts_memory && d.memory_mib != 0 && use.memory_mib + need > cluster_.node(node).memory_mib) return true;
  if (use.jobs == 0) return false;
  const bool foreign = (d.same_user_only && use.only_user != a.user) || (use.user != kNoVal32 && use.user != a.user);
  const bool all_memory_taken = d.counts_memory && d.memory_mib == 0 && use.memory_mib != 0;
  const bool occupied = use.jobs > use.suspended_jobs || d.reboots || (d.all_gres && !use.gres.empty());
  if (foreign || use.label != d.label || all_memory_taken || (d.idle_nodes_only && occupied) || use.exclusive_jobs != 0)
    return true;
  for (const model::GresRequest& wish : d.gres)
    if (!has_free(least_of(wish), cluster_.node(node), use)) return true;
  if (d.sharing == Sharing::row) return use.unshared_jobs != 0;
  if (d.sharing == Sharing::exclusive && occupied) return true;
  return (!d.follows(ClientRule::only_sharing_jobs_exclude) || use.jobs > use.unshared_jobs) &&
         a.usage.shared_here(node, a.partition);
}

/// As most nodes do. To see it takes a few bytes of each, where all else takes some lines of memory.
bool Placer::lacks_cores(const Attempt& a, NodeIndex node) const {
  if (a.demand.unit == Unit::node || a.demand.core_spec != kNoVal16) return false;
  const ConstCores busy = a.usage.busy(node), all = cluster_.cores(node);
  Word differing = 0;
  for (std::size_t w = 0; w < all.size(); ++w) differing |= busy[w] ^ all[w];
  return differing == 0;
}

Bitmap Placer::without_unfit(const Attempt& a) const {
  Bitmap nodes = a.nodes;
  a.nodes.for_each([&](std::size_t i) {
    const auto node = static_cast<NodeIndex>(i);
    if ((a.demand.sharing != Sharing::row && lacks_cores(a, node)) || is_unfit(a, node)) nodes.clear(i);
  });
  leave_closed_units(a, nodes);
  return nodes;
}

/// Blocks that another job has for itself (--exclusive=topo, ExclusiveTopo), or for such a job those where any other is.
/// Source: slurm 26.05 select/cons_tres job_test.c _exclude_topo().
void Placer::leave_closed_units(const Attempt& a, Bitmap& nodes) const {
  const Topology& topology = *cluster_.partitions()[a.partition].topology;
  if (!topology.has_units() || (!a.demand.whole_units && !a.usage.has_closed_unit())) return;
  Bitmap closed(nodes.size());
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const NodeUse& use = a.usage.at(static_cast<NodeIndex>(i));
    if (a.demand.whole_units ? use.jobs != 0 : use.unit_jobs != 0) closed.set(i);
  }
  if (closed.any()) nodes.and_not(topology.whole_units(closed));
}

/// --nodes=2,4: the largest count that fits.
bool Placer::attempt_node_counts(const Attempt& a, Holding& holding) {
  Demand sized = a.demand;
  const std::vector<std::uint32_t> counts = std::exchange(sized.node_counts, {});
  std::size_t most = std::min<std::size_t>(sized.max_nodes, without_unfit(a).count());
  if (sized.tasks != 0) most = std::min<std::size_t>(most, sized.tasks);
  for (std::size_t i = counts.size(); i-- > 0 && counts[i] >= a.demand.min_nodes;) {
    if (counts[i] > most) continue;
    sized.min_nodes = sized.wanted_nodes = sized.max_nodes = counts[i];
    if (attempt({sized, a.nodes, a.required, a.usage, a.partition, a.user, a.aim, true}, holding)) return true;
  }
  return false;
}

bool Placer::attempt_packed(const Attempt& a, Holding& holding) {
  constexpr std::size_t kTriesMax = 16;
  Demand packed = a.demand;
  packed.fullest_device = true;
  std::size_t tries = 0;
  for (const NodeIndex node : least_waste_first(cluster_, a.usage, packed, a.nodes)) {
    if (is_unfit(a, node)) continue;
    Bitmap one(cluster_.size());
    one.set(node);
    if (attempt_on({packed, one, nullptr, a.usage, a.partition, a.user, false, true}, holding)) return true;
    if (++tries == kTriesMax) break;
  }
  return false;
}

bool Placer::attempt(const Attempt& a, Holding& holding) {
  if (!a.demand.node_counts.empty()) return attempt_node_counts(a, holding);
  if (packs_shards_ && !a.aim.nodes_only && !a.required && may_be_packed(a.demand) && attempt_packed(a, holding)) return true;
  return a.demand.unit == Unit::node ? attempt_by_weight(a, holding) : attempt_on(a, holding);
}

OneNodeOffers& Placer::one_node_offers(const Attempt& a, Taken taken, Near near) {
  constexpr std::size_t kDemandsMax = 256;  // each takes four bytes for every node
  const std::tuple key{&a.demand, a.demand.same_user_only || a.usage.has_owner() ? a.user : kNoVal32, taken, near};
  const std::vector<NodeIndex>& added = a.usage.added();
  AllKeptForOne& all = &a.usage == watched_ ? kept_for_one_ : also_kept_for_one_;
  auto at = all.find(key);
  if (at == all.end()) {
    if (all.size() == kDemandsMax) all.clear();
    at = all.emplace(key, KeptForOne{OneNodeOffers(cluster_, a.demand.min_cpus), added.size()}).first;
  }
  KeptForOne& kept = at->second;
  while (kept.added_seen < added.size()) kept.offers.forget(added[kept.added_seen++]);
  return kept.offers;
}

void Placer::learn_offers(const Attempt& a, Taken taken, Near near, bool usable_only, OneNodeOffers& offers) {
  const Demand& d = a.demand;
  const auto cpus_on = [&](NodeIndex node) -> std::uint32_t {
    if ((taken.by == Taken::By::all && lacks_cores(a, node)) || is_unfit(a, node)) return 0;
    const std::uint32_t cpus = offer_on(a, node, taken, near, {free_.data(), cluster_.words()}).cpus;
    if (!usable_only) return cpus;
    return is_too_much(d, cpus) ? 0 : cpus_for_tasks(d, cpus);
  };
  for (const NodeGpu& avoided : d.avoided_gpus) {  // Such a node offers less than its twins.
    if (!a.nodes.test(avoided.node) || offers.knows(avoided.node)) continue;
    Bitmap one(cluster_.size());
    one.set(avoided.node);
    offers.learn(one, a.usage, cpus_on);
  }
  offers.learn(a.nodes, a.usage, cpus_on);
}

std::optional<bool> Placer::attempt_shortly(const Attempt& a, Taken taken, Near near, Holding& holding) {
  const Demand& d = a.demand;
  constexpr std::size_t kMany = 32;  // among fewer nodes the long way is shorter than to begin keeping offers
  const bool is_kept = &a.usage == watched_ || (&a.usage == also_watched_ && a.nodes.has_at_least(kMany));
  if ((!is_kept && &a.usage != &empty_) || a.passing || barred_) return std::nullopt;
  const bool is_flat = cluster_.partitions()[a.partition].topology->is_flat_for(d);
  if (is_flat && (a.required || !one_node_may_do(d))) return std::nullopt;
  std::optional<OneNodeOffers> once;  // of the empty cluster, for a shape that may be gone right after
  OneNodeOffers& offers = is_kept ? one_node_offers(a, taken, near) : once.emplace(cluster_, d.min_cpus);
  learn_offers(a, taken, near, is_flat, offers);
  if (!is_flat) return attempt_in_places(a, offers.offering(a.nodes), taken, near, holding);
  const std::optional<NodeIndex> chosen = takes_first_fit(d) ? offers.first_fit(a.nodes) : offers.choose(a.nodes);
  if (!chosen) return offers.offering(a.nodes).any() ? std::nullopt : std::optional(false);
  Bitmap one(cluster_.size());
  one.set(*chosen);
  const Attempt there{d, one, nullptr, a.usage, a.partition, a.user, a.aim, true};
  return attempt_near(there, one, taken, near, holding) ? std::optional(true) : std::nullopt;
}

bool Placer::attempt_in_places(const Attempt& a, Bitmap offering, Taken taken, Near near, Holding& holding) {
  leave_closed_units(a, offering);
  Bitmap gathered(offering.size());
  const auto ask = [&](Bitmap nodes) {
    gathered |= nodes.and_not(gathered);
    gather_offers(a, nodes, taken, near);
  };
  return choose(a, offering, {.ask = ask}) && give(a, offering, taken, near, holding);
}

bool Placer::required_offer(const Attempt& a, Taken taken, Near near) {
  for (std::size_t i = a.required->first(); i < a.required->size(); i = a.required->first(i + 1)) {
    const auto node = static_cast<NodeIndex>(i);
    if (is_unfit(a, node) || offer_on(a, node, taken, near, {free_.data(), cluster_.words()}).cpus == 0) return false;
  }
  return true;
}

/// select/linear does not look at weights when it chooses: it is given the lightest nodes, then heavier ones too.
bool Placer::attempt_by_weight(const Attempt& a, Holding& holding) {
  std::map<std::uint32_t, std::vector<std::size_t>> by_weight;
  a.nodes.for_each([&](std::size_t i) { by_weight[cluster_.node(static_cast<NodeIndex>(i)).weight].push_back(i); });
  const std::size_t wanted = std::max(a.demand.min_nodes, a.demand.wanted_nodes);
  Bitmap nodes(a.nodes.size());
  for (const auto& [weight, group] : by_weight) {
    for (std::size_t i : group) nodes.set(i);
    const bool last = weight == by_weight.rbegin()->first;
    if (!last && (!nodes.has_at_least(wanted) || (a.required && !a.required->subset_of(nodes)))) continue;
    if (attempt_on({a.demand, nodes, a.required, a.usage, a.partition, a.user, a.aim.nodes_only, a.passing}, holding))
      return true;
  }
  return false;
}

bool Placer::attempt_on(const Attempt& a, Holding& holding) {
  std::optional<Bitmap> nodes;
  if (attempt_beside(a, nodes, {}, holding)) return true;
  if (a.demand.sharing != Sharing::row) return false;
  // Cores that others hold may be shared: first with partitions of other tiers, then row by row with one's own.
  if (attempt_beside(a, nodes, {Taken::By::same_tier}, holding)) return true;
  const std::size_t rows = a.usage.row_count(a.partition);
  for (std::size_t row = 0; row < rows; ++row)
    if (attempt_beside(a, nodes, {Taken::By::row, row}, holding)) return true;
  return rows < a.demand.rows && attempt_beside(a, nodes, {Taken::By::nobody}, holding);
}

/// The cores that the job may have on an empty node. What it leaves to the system takes the place of what the node
/// keeps for it: those kept come first, then the last core of each socket, last socket first (with
/// spec_cores_first, the other way round).
/// Source: slurm 22.05 select/cons_common cons_common.c common_mark_avail_cores().
void Placer::own_cores(const Demand& d, NodeIndex node, Cores own) const {
  const NodeInfo& info = cluster_.node(node);
  const ConstCores usual = cluster_.cores(node);
  std::ranges::copy(usual, own.begin());
  const bool threads = d.core_spec != kNoVal16 && d.core_spec & kCoreSpecThread;
  if (d.core_spec == kNoVal16 || (threads && info.cpus_per_core > 1)) return;
  std::uint32_t left = d.core_spec & ~kCoreSpecThread;
  if (left >= info.core_count()) {
    std::ranges::fill(own, 0);
    return;
  }
  for (std::uint32_t core = 0; core < info.core_count(); ++core) set(own, core);
  for (std::uint32_t core = 0; core < info.core_count() && left > 0; ++core)
    if (!has(usual, core)) {
      clear(own, core);
      --left;
    }
  for (std::uint32_t core = info.cores; core-- > 0;)
    for (std::uint32_t socket = info.sockets; socket-- > 0 && left > 0;) {
      const std::uint32_t from_end = socket * info.cores + core;
      const std::uint32_t next = cluster_.spec_cores_first() ? info.core_count() - 1 - from_end : from_end;
      if (!has(own, next)) continue;
      clear(own, next);
      --left;
    }
}

void Placer::free_cores(const Attempt& a, NodeIndex node, Taken taken, Cores free) const {
  const auto remove = [&](const Word* busy) {
    for (std::size_t w = 0; busy && w < free.size(); ++w) free[w] &= ~busy[w];
  };
  const auto& partitions = cluster_.partitions();
  const std::uint16_t tier = partitions[a.partition].config->priority_tier;
  if (taken.by != Taken::By::all && cluster_.preempts_by_partition())
    for (std::size_t p = 0; p < partitions.size(); ++p)
      if (partitions[p].config->priority_tier > tier || partitions[p].config->preempt_mode == model::preempt_mode::off)
        if (p != a.partition) remove(a.usage.busy_by(p, node));
  switch (taken.by) {
    case Taken::By::all:
      remove(a.usage.busy(node).data());
      break;
    case Taken::By::same_tier: {
      for (std::size_t p = 0; p < partitions.size(); ++p)
        if (partitions[p].config->priority_tier == tier) remove(a.usage.busy_by(p, node));
      break;
    }
    case Taken::By::row:
      remove(a.usage.row(a.partition, taken.row, node).data());
      break;
    case Taken::By::nobody:
      break;
  }
  if (taken.by != Taken::By::all && !protected_.empty()) remove(protected_.data() + node * cluster_.words());
  if (barred_) remove(barred_->cores.data() + node * cluster_.words());
}

bool Placer::usable_cores(const Attempt& a, NodeIndex node, Taken taken, std::uint64_t gpus, Cores usable) const {
  const Demand& d = a.demand;
  const NodeInfo& info = cluster_.node(node);
  own_cores(d, node, usable);
  const std::uint32_t all = count(usable);
  free_cores(a, node, taken, usable);
  if (d.partition_cpus_per_socket_max != kInfinite32)
    limit_sockets(d.partition_cpus_per_socket_max, info, a.usage.busy_by(a.partition, node), usable);
  if (d.whole_node && count(usable) != all) return false;
  if (restricts_cores(d, info)) limit_gpu_cores(d, info, a.usage.at(node), gpus, usable);
  for (std::uint32_t first = 0; d.unit == Unit::socket && first < info.core_count(); first += info.cores)
    if (count(usable, first, info.cores) < info.cores) clear(usable, first, info.cores);
  return true;
}

std::vector<GresRoom> Placer::open_gres(const Attempt& a, NodeIndex node, Near near, Cores free) const {
  const NodeInfo& info = cluster_.node(node);
  std::vector<Word> closed;
  for (const NodeGpu& avoided : avoided_gpus_on(a.demand, node)) model::set_device(closed, avoided.gpu);
  for (const std::uint32_t gpu : info.gpus_out_of_service)
    if (!a.aim.counts_all_gpus) model::set_device(closed, gpu);
  const bool has_barred = barred_ && barred_->devices.contains(node);
  if (closed.empty() && !has_barred) return gres_rooms(a.demand, info, a.usage.at(node), near, free);
  NodeUse more = a.usage.at(node);
  if (has_barred) std::ranges::copy(barred_->devices.at(node), std::back_inserter(more.gres));
  if (!closed.empty()) more.gres.push_back({.name = "gpu", .devices = std::move(closed)});
  return gres_rooms(a.demand, info, more, near, free);
}

Room Placer::room_on(const Attempt& a, NodeIndex node, ConstCores free) const {
  const NodeInfo& info = cluster_.node(node);
  Room room;
  room.memory_mib = info.memory_mib - std::min(info.memory_mib, a.usage.at(node).memory_mib);
  if (a.demand.partition_cpus_per_node_max == kInfinite32) return room;
  if (const Word* busy = a.usage.busy_by(a.partition, node)) {
    std::uint32_t cores = 0;
    for (std::size_t w = 0; w < free.size(); ++w)
      cores += static_cast<std::uint32_t>(std::popcount(busy[w] & ~free[w]));
    room.partition_cpus_used = cores * info.cpus_per_core;
  }
  return room;
}

Offer Placer::offer_on(const Attempt& a, NodeIndex node, Taken taken, Near near, Cores free, const Progress* progress) {
  const Demand& d = a.demand;
  const NodeInfo& info = cluster_.node(node);
  if (d.gres_unknown) return {};
  if (taken.by == Taken::By::all && lacks_cores(a, node)) return {};
  // With RestrictedCoresPerGPU, fewer GPUs allow fewer cores, on which fewer tasks may fit, which need fewer GPUs.
  for (std::uint64_t gpus = d.gres.empty() ? 0 : info.core_count();;) {
    if (!usable_cores(a, node, taken, gpus, free)) return {};
    Offer offer = offer_from(a, node, near, free, progress);
    if (offer.cpus == 0 || !restricts_cores(d, info)) return offer;
    const std::uint64_t offered = gpus_of_offer(d, info, offer);
    if (offered >= gpus) return offer;
    gpus = offered;
  }
}

Offer Placer::offer_from(const Attempt& a, NodeIndex node, Near near, Cores free, const Progress* progress) {
  const Demand& d = a.demand;
  const NodeInfo& info = cluster_.node(node);
  if (d.gres.empty()) return offer_of(d, info, room_on(a, node, free), free);

  std::vector<GresRoom> rooms = open_gres(a, node, near, free);
  if (rooms.empty()) return {};
  Offer offer = offer_of(d, info, room_on(a, node, free), free);
  if (offer.cpus == 0) return {};
  if (!d.all_gres) offer.near_gpus = near_gpus(rooms, info, free);
  if (progress) offer.cpus = std::min(offer.cpus, progress->cpus);
  if (!fit_cores(d, info, rooms, near, free, offer.cpus, progress)) return {};
  for (const model::GresRequest& wish : d.gres) {
    const GresRoom& room = *std::ranges::find(rooms, &wish, &GresRoom::wish);
    offer.gres.push_back(room.pool->shared && room.most != 0 ? std::min(room.total, room.most) : room.total);
  }
  return offer;
}

Placer::Kept* Placer::kept_for(const Attempt& a, Taken taken, Near near) {
  if (&a.usage != watched_ || a.passing || taken.by != Taken::By::all || barred_) return nullptr;
  Kept& kept = kept_[std::to_underlying(near)];
  if (std::exchange(kept.demand, &a.demand) != &a.demand) {
    kept.versions.assign(cluster_.size(), kNoVersion);
    kept.offers.resize(cluster_.size());
    kept.free.resize(free_.size());
  }
  return &kept;
}

void Placer::gather_offers(const Attempt& a, Bitmap& nodes, Taken taken, Near near) {
  const std::size_t words = cluster_.words();
  Kept* const kept = kept_for(a, taken, near);
  const auto cores_in = [words](std::vector<Word>& all, NodeIndex node) { return Cores{all.data() + node * words, words}; };
  NodeIndex last_idle = kNoNode;
  nodes.for_each([&](std::size_t i) {
    const auto node = static_cast<NodeIndex>(i);
    const Cores free = cores_in(free_, node);
    const bool idle = !barred_ && a.usage.idle(node) && avoided_gpus_on(a.demand, node).empty();
    if (idle && last_idle != kNoNode && cluster_.node(last_idle).twin == cluster_.node(node).twin) {
      offers_[node] = offers_[last_idle];
      std::ranges::copy(cores_in(free_, last_idle), free.begin());
    } else if (kept) {
      const std::uint32_t version = a.usage.at(node).version;
      if (std::exchange(kept->versions[node], version) != version)
        kept->offers[node] = offer_on(a, node, taken, near, cores_in(kept->free, node));
      offers_[node] = kept->offers[node];
      std::ranges::copy(cores_in(kept->free, node), free.begin());
    } else {
      offers_[node] = offer_on(a, node, taken, near, free);
    }
    if (idle) last_idle = node;
    if (offers_[node].cpus == 0) nodes.clear(node);
  });
}

bool Placer::attempt_beside(const Attempt& a, std::optional<Bitmap>& fit, Taken taken, Holding& holding) {
  const auto with = [&](Near near) {
    if (a.required && !required_offer(a, taken, near)) return false;
    if (const std::optional<bool> known = attempt_shortly(a, taken, near, holding)) return *known;
    if (!fit) fit = without_unfit(a);
    return fit->has_at_least(a.demand.min_nodes) && attempt_near(a, *fit, taken, near, holding);
  };
  return (!a.demand.gres.empty() && with(Near::should)) || with(Near::need_not);
}

bool Placer::attempt_near(const Attempt& a, const Bitmap& nodes, Taken taken, Near near, Holding& holding) {
  Bitmap candidates = nodes;
  gather_offers(a, candidates, taken, near);
  Choice choice{.retries = near == Near::need_not};
  const bool depends = !any_node_has_gres(a.demand) || (a.demand.least_loaded && !a.demand.gres.empty());
  if (depends && cluster_.partitions()[a.partition].topology->is_flat_for(a.demand))
    choice.revise = [&](std::size_t node, const Progress& progress) {
      CoreSet free(cluster_.words());
      Offer offer = offer_on(a, static_cast<NodeIndex>(node), taken, near, free, &progress);
      if (offer.cpus == 0) return;
      offers_[node] = std::move(offer);
      std::ranges::copy(ConstCores(free), free_.data() + node * cluster_.words());
    };
  return choose(a, candidates, std::move(choice)) && give(a, candidates, taken, near, holding);
}

bool Placer::has_listed_tasks(const Attempt& a) const {
  bool enough = true;
  std::size_t next = 0;
  a.required->for_each(
      [&](std::size_t i) { enough &= offers_[i].cpus / a.demand.cpus_per_task >= a.demand.listed_tasks[next++]; });
  return enough;
}

bool Placer::choose(const Attempt& a, Bitmap& nodes, Choice choice) {
  const Demand& d = a.demand;
  if ((a.required && !a.required->subset_of(nodes)) || !nodes.has_at_least(least_nodes(d))) return false;
  if (!d.listed_tasks.empty() && a.required && a.required->count() == d.listed_tasks.size()) {
    nodes = *a.required;
    if (choice.ask) choice.ask(nodes);
    return has_listed_tasks(a);
  }
  choice.demand = &d;
  choice.cluster = &cluster_;
  choice.required = a.required;
  choice.min_nodes = least_nodes(d);
  choice.max_nodes = d.max_nodes;
  choice.wanted_nodes = d.wanted_nodes;
  choice.min_cpus = d.min_cpus;
  choice.weights = d.unit != Unit::node;
  const std::uint32_t leaves_max = a.aim.nodes_only ? 0 : d.leaf_switches_max;  // it gets over that by waiting
  const Topology& topology = *cluster_.partitions()[a.partition].topology;
  return topology.choose(choice, leaves_max, nodes, offers_) && nodes.count() <= d.max_nodes;
}

std::optional<std::vector<std::vector<model::GresShare>>> Placer::devices_of(const Attempt& a,
                                                                             const std::vector<Chosen>& chosen,
                                                                             Taken taken, Near near) const {
  const Demand& d = a.demand;
  std::vector<std::vector<model::GresShare>> out(chosen.size());
  if (a.aim.nodes_only) return out;
  const auto on_request = [&](const Chosen& c) {
    return std::ranges::any_of(cluster_.node(c.node).gres, &model::GresPool::on_request);
  };
  const bool picks = !d.gres.empty() && (!d.all_gres || std::ranges::any_of(chosen, on_request));
  std::vector<GresNode> nodes;
  CoreSet free(cluster_.words());
  for (const Chosen& c : chosen) {
    if (!picks) break;
    const NodeInfo& info = cluster_.node(c.node);
    const NodeUse& use = a.usage.at(c.node);
    usable_cores(a, c.node, taken, info.core_count(), free);
    nodes.push_back({.node = &info,
                     .use = &use,
                     .rooms = open_gres(a, c.node, near, free),
                     .cores = c.cores,
                     .tasks = c.tasks,
                     .offered = offers_[c.node].gres,
                     .taken = {}});
  }
  if (picks && !pick_gres(d, nodes)) return std::nullopt;
  for (std::size_t i = 0; i < nodes.size(); ++i) out[i] = std::move(nodes[i].taken);
  for (std::size_t i = 0; i < chosen.size() && d.all_gres; ++i)
    out[i] = all_gres(d, cluster_.node(chosen[i].node), out[i]);
  return out;
}

bool Placer::give(const Attempt& a, const Bitmap& nodes, Taken taken, Near near, Holding& holding) {
  const Demand& d = a.demand;
  const std::size_t words = cluster_.words();
  std::vector<Chosen> chosen;
  chosen.reserve(nodes.count());
  nodes.for_each([&](std::size_t i) {
    chosen.push_back({static_cast<NodeIndex>(i), offers_[i].cpus, CoreSet(ConstCores(free_).subspan(i * words, words))});
  });
  if (!a.aim.nodes_only && !distribute(d, cluster_, chosen)) return false;

  holding = {.shares = {},
             .partition = a.partition,
             .sharing = d.sharing,
             .whole_node = d.whole_node && d.sharing != Sharing::row,
             .user_exclusive = d.same_user_only,
             .whole_units = d.whole_units,
             .user = a.user,
             .label = d.label};
  const bool adds_cores = d.enforce_binding && !d.gres.empty() && !d.whole_node && !a.aim.nodes_only;
  const auto reach = [&](Chosen& c, const std::vector<model::GresShare>& devices) {
    const NodeInfo& info = cluster_.node(c.node);
    c.cpus +=
        add_cores_near(info, devices, ConstCores(free_).subspan(c.node * words, words), c.cores) * info.cpus_per_core;
    if (d.unit == Unit::socket) c.cpus = fill_sockets(info, c.cores) * info.cpus_per_core;
  };
  if (adds_cores && d.follows(ClientRule::binding_takes_each_socket) && d.unit != Unit::socket)
    for (Chosen& c : chosen) reach(c, all_gres(d, cluster_.node(c.node), {}));
  auto gres = devices_of(a, chosen, taken, near);
  if (!gres) return false;
  holding.shares.reserve(chosen.size());
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    Chosen& c = chosen[i];
    const NodeInfo& info = cluster_.node(c.node);
    if (adds_cores) reach(c, (*gres)[i]);
    const bool exchanges = restricts_cores(d, info) && !d.enforce_binding;
    if (!a.aim.nodes_only && !d.whole_node && (exchanges || !has_required_cpus(d, info, (*gres)[i], c))) {
      CoreSet usable(words);
      usable_cores(a, c.node, taken, gpus_of_offer(d, info, offers_[c.node]), usable);
      if (!take_required_cpus(d, info, room_on(a, c.node, usable), (*gres)[i], usable, c)) return false;
      if (exchanges) exchange_gpu_cores(info, (*gres)[i], usable, c.cores);
    }
    std::uint32_t counted = c.cpus;  // those left to the system are the job's too, as far as counting goes
    if (d.core_spec != kNoVal16) {
      own_cores(d, c.node, c.cores);
      c.cpus = count(c.cores) * info.cpus_per_core;
      counted = std::max(counted, c.cpus);  // --core-spec=0 takes those that the node keeps
    }
    std::uint64_t memory = 0;
    if (d.counts_memory && !a.aim.nodes_only) {
      memory = d.memory_mib == 0 && !d.memory_per_cpu ? info.memory_mib : d.memory_mib;
      if (d.memory_per_cpu) memory *= cpus_for_memory(d, info, c.cpus);
      if (d.memory_by_gres) memory = memory_for(d, (*gres)[i]);
      if (a.usage.at(c.node).memory_mib + memory > info.memory_mib) return false;
    }
    holding.shares.push_back(
        {c.node, static_cast<std::uint16_t>(counted), memory, std::move(c.cores), std::move((*gres)[i])});
  }
  return true;
}

}  // namespace flurm::sched
