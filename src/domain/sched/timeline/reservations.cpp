// sched/timeline/reservations.cpp — see reservations.hpp.
#include "sched/timeline/reservations.hpp"

#include <algorithm>

#include "sched/timeline/profile.hpp"

namespace flurm::sched {

namespace flag = model::resv_flag;

namespace {

void bar_cores(const std::vector<Word>& cores, Barred& barred) {
  for (std::size_t w = 0; w < cores.size(); ++w) barred.cores[w] |= cores[w];
}

}  // namespace

Reservations::Reservations(const std::vector<std::shared_ptr<const model::Reservation>>& all, const Cluster& cluster,
                           TimeS now)
    : cluster_(cluster) {
  for (const auto& config : all) {
    Reserved reserved{.config = config.get(),
                      .period = config->period(now),
                      .nodes = Bitmap(cluster.size()),
                      .cores = {},
                      .licenses = model::licenses_of(config->licenses)};
    // Until the leader has advanced it, nothing else would keep a job from running into the next occurrence.
    if (config->recurring()) reserved.period.end = std::max(reserved.period.end, now + 1);
    if (!config->whole_nodes) reserved.cores.assign(cluster.size() * cluster.words(), 0);
    for (const model::ReservedNode& node : config->nodes) {
      const NodeIndex index = cluster.index_of(node.node);
      if (index == kNoNode) continue;
      reserved.nodes.set(index);
      for (std::size_t w = 0; !config->whole_nodes && w < std::min(node.cores.size(), cluster.words()); ++w)
        reserved.cores[index * cluster.words() + w] = node.cores[w];
    }
    all_.push_back(std::move(reserved));
  }
}

ReservationIndex Reservations::find(std::string_view name) const {
  for (ReservationIndex i = 0; i < all_.size(); ++i)
    if (all_[i].config->name == name) return i;
  return kNoReservation;
}

bool Reservations::concerns(const Claim& claim, ReservationIndex index) const {
  const model::Reservation& other = *all_[index].config;
  if (index == claim.own || other.nodes.empty()) return false;
  if (other.is_kept) {
    const std::string& partition = cluster_.partitions()[claim.shape->partition].config->name;
    return !claim.keeps_nodes && (claim.own == kNoReservation || !config(claim.own).binds()) &&
           std::ranges::count(other.allowed_partitions, partition) == 0 &&
           std::ranges::count(other.qos, claim.request->qos.str()) == 0;
  }
  if (claim.own == kNoReservation) return other.max_start_delay_s == 0 || !other.tolerates(*claim.request);
  const model::Reservation& own = config(claim.own);
  return model::keeps_out(own, other) ||
         ((other.has(flag::gres) || !own.binds()) && !own.has(flag::maint | flag::overlap));
}

/// All of its nodes are out of bounds, not only cores.
bool Reservations::whole_for(const Claim& claim, const Reserved& reserved) const {
  return reserved.config->whole_nodes || (claim.own == kNoReservation && claim.shape->demand.whole_node);
}

Barred& Reservations::barred_of(ReservationAccess& access) const {
  if (!access.barred) access.barred = std::make_shared<Barred>();
  access.barred->cores.resize(cluster_.size() * cluster_.words());
  return *access.barred;
}

void Reservations::bar_devices(const model::Reservation& reservation, bool others, ReservationAccess& access) const {
  if (!reservation.has(flag::gres)) return;
  for (const model::ReservedNode& node : reservation.nodes) {
    const NodeIndex index = cluster_.index_of(node.node);
    if (index == kNoNode) continue;
    for (const model::GresPool& pool : cluster_.node(index).gres) {
      if (std::ranges::find(node.gres, pool.name, &model::GresShare::name) == node.gres.end()) continue;
      model::GresShare barred{.name = pool.name, .device_count = pool.devices};
      for (std::uint32_t device = 0; device < pool.devices; ++device) {
        const auto has_it = [&](const model::GresShare& each) {
          return each.name == pool.name && model::has_device(each.devices, device);
        };
        if (std::ranges::any_of(node.gres, has_it) != others) model::set_device(barred.devices, device);
      }
      barred.count = model::device_count(barred.devices);
      if (barred.count != 0) barred_of(access).devices[index].push_back(std::move(barred));
    }
  }
}

void Reservations::stay_inside(const Claim& claim, TimeS from, ReservationAccess& access) {
  const Reserved& own = all_[claim.own];
  const model::Reservation& config = *own.config;
  if (!config.is_open_to(*claim.request) &&
      !config.admits_partition(cluster_.partitions()[claim.shape->partition].config->name))
    access.closed = ReservationAccess::Closed::ended;
  if (!config.binds()) return;
  if (from < own.period.start || (config.nodes.empty() && !config.has(flag::any_nodes))) {
    access.closed = ReservationAccess::Closed::later;
    access.until = own.period.start;
  } else if (from > own.period.end) {
    access.closed = ReservationAccess::Closed::ended;
  }
  if (!config.has(flag::any_nodes)) access.nodes = own.nodes;
  if (access.closed == ReservationAccess::Closed::no && claim.shape->required.size() != 0 &&
      !claim.shape->required.subset_of(access.nodes))
    access.closed = ReservationAccess::Closed::ended;
  if (own.cores.empty() || config.has(flag::any_nodes)) return;
  Barred& barred = barred_of(access);
  for (std::size_t w = 0; w < own.cores.size(); ++w) barred.cores[w] = ~own.cores[w];
  bar_devices(config, true, access);
}

ReservationAccess Reservations::access(const Claim& claim, TimeS from, TimeS until) {
  ReservationAccess out;
  out.nodes = Bitmap(cluster_.size());
  out.nodes.set_all();
  std::vector<ReservationIndex> having_say;
  if (claim.own != kNoReservation) {
    stay_inside(claim, from, out);
    // A magnetic reservation does not draw a job that its end would terminate.
    if (claim.request->reservation.empty() && config(claim.own).binds() && until > all_[claim.own].period.end)
      out.closed = ReservationAccess::Closed::ended;
  }
  const Shape& shape = *claim.shape;
  const PartitionInfo& partition = cluster_.partitions()[shape.partition];
  for (ReservationIndex i = 0; i < all_.size(); ++i) {
    const Reserved& other = all_[i];
    if (!concerns(claim, i) || !other.period.meets(from, until)) continue;
    const model::Reservation& config = *other.config;
    having_say.push_back(i);
    bar_devices(config, false, out);
    if (claim.own != kNoReservation) {
      if (!config.whole_nodes) {
        if (!all_[claim.own].config->binds()) bar_cores(other.cores, barred_of(out));
        continue;
      }
      if (out.nodes.intersects(other.nodes)) out.overlap = true;
      out.nodes.and_not(other.nodes);
      continue;
    }
    const bool all_of_partition = config.has(flag::all_nodes) ||
                                  (config.has(flag::part_nodes) && config.partition == partition.config->name) ||
                                  (config.has(flag::maint) && partition.nodes.subset_of(other.nodes));
    const bool required =
        shape.demand.whole_node && shape.required.size() != 0 && shape.required.intersects(other.nodes);
    if (all_of_partition || required) {
      out.closed = all_of_partition ? ReservationAccess::Closed::maintenance : ReservationAccess::Closed::required;
      out.until = other.period.end;
      break;
    }
    if (partition.nodes.intersects(other.nodes)) out.overlap = true;
    if (whole_for(claim, other)) {
      out.nodes.and_not(other.nodes);
      continue;
    }
    bar_cores(other.cores, barred_of(out));
  }
  if (claim.own != kNoReservation && out.closed == ReservationAccess::Closed::no && out.overlap && out.nodes.none())
    out.closed = ReservationAccess::Closed::maintenance;
  if (claim.own == kNoReservation && having_say.empty()) return out;
  const auto next_key = static_cast<std::uint32_t>(keys_.size() + 1);
  out.key = keys_.try_emplace({claim.own, std::move(having_say), out.closed}, next_key).first->second;
  return out;
}

TimeS Reservations::node_open(const Claim& claim, NodeIndex node, TimeS from, std::int64_t duration_s) {
  if (by_node_.empty()) {
    by_node_.resize(cluster_.size());
    for (ReservationIndex i = 0; i < all_.size(); ++i)
      all_[i].nodes.for_each([&](std::size_t each) { by_node_[each].push_back(i); });
  }
  for (bool moved = true; moved;) {
    moved = false;
    for (const ReservationIndex i : by_node_[node]) {
      const Reserved& other = all_[i];
      if (!other.period.meets(from, from + duration_s) || !concerns(claim, i) || !whole_for(claim, other)) continue;
      from = other.period.end;
      moved = true;
    }
  }
  return from;
}

TimeS Reservations::next_end(TimeS after) const {
  TimeS next = kNever;
  for (const Reserved& reserved : all_)
    if (reserved.period.end > after) next = std::min(next, reserved.period.end);
  return next;
}

std::uint64_t Reservations::licenses_kept(const Claim& claim, std::string_view name, TimeS from, TimeS until) const {
  std::uint64_t kept = 0;
  for (ReservationIndex i = 0; i < all_.size(); ++i) {
    if (i == claim.own || !all_[i].period.meets(from, until)) continue;
    if (const auto found = all_[i].licenses.find(name); found != all_[i].licenses.end()) kept += found->second;
  }
  return kept;
}

}  // namespace flurm::sched
