// sched/backfill/backfill_counts.cpp — the part of Backfill that plans by counts, and goes over to named nodes.
#include <algorithm>

#include "sched/backfill/backfill.hpp"
#include "sched/select/topology.hpp"

namespace flurm::sched {
namespace {

/// Any idle nodes serve it equally well, and it takes a fixed number of them for itself.
bool takes_any_whole_nodes(const Shape& shape, const Cluster& cluster) {
  const Demand& d = shape.demand;
  const bool is_alone = d.whole_node && d.sharing != Sharing::row && d.partition_cpus_per_node_max == kInfinite32 &&
                        d.partition_cpus_per_socket_max == kInfinite32;
  const bool has_fixed_size = d.wanted_nodes <= d.min_nodes && d.node_counts.empty() && !d.spread;
  const Topology& topology = *cluster.partitions()[shape.partition].topology;
  return is_alone && has_fixed_size && !d.contiguous && !d.whole_units && shape.required.size() == 0 &&
         shape.alternatives.empty() && shape.counted.empty() && shape.boots.empty() && topology.is_flat_for(d) &&
         !topology.has_units();
}

}  // namespace

std::shared_ptr<const Holding> Backfill::sample_for(const Claim& claim) {
  const Shape& shape = *claim.shape;
  if (!reservations_.empty() || claim.job.v == 0 || !takes_any_whole_nodes(shape, cluster_)) return nullptr;
  KeptPlan::Sample& sample = kept_.sample_of(&shape);
  if (sample.nodes == allowed_) return sample.holding;
  sample = {allowed_, nullptr};
  // Twins stand in a row.
  if (cluster_.node(static_cast<NodeIndex>(allowed_.last())).twin > allowed_.first()) return nullptr;
  if (auto holding = placer_.place_when_idle(shape, allowed_); holding && holding->whole_node)
    sample.holding = std::make_shared<const Holding>(std::move(*holding));
  return sample.holding;
}

NodeCounts* Backfill::counts_for(bool may_name) {
  if (const auto same = std::ranges::find(counts_, allowed_, &NodeCounts::nodes); same != counts_.end()) return &*same;
  const auto is_booked = [&](const NodeCounts& each) {
    return each.has_bookings() && each.nodes().intersects(allowed_);
  };
  if (!may_name && std::ranges::any_of(counts_, is_booked)) return nullptr;
  name_nodes(allowed_);
  return named_.intersects(allowed_) ? nullptr : &counts_.emplace_back(allowed_, profile_, known_until_, now_);
}

std::optional<Backfill::Slot> Backfill::find_by_counts(const Claim& claim, const NodeCounts& counts,
                                                       std::shared_ptr<const Holding> sample, const Search& search) {
  const auto count = static_cast<std::uint32_t>(sample->shares.size());
  Slot slot{.start = counts.earliest(count, search.duration_s, std::max(now_, search.earliest))};
  if (slot.start >= now_ + kFarAhead || (search.now_only && slot.start != now_)) return std::nullopt;
  if (slot.start != now_ || search.is_out_of_turn) {
    slot.sample = std::move(sample);
    return slot;
  }
  const bool fits = placer_.fits(*claim.shape, claim.request->user_id, usage_, counts.idle(), slot.holding);
  return fits && slot.holding.shares.size() == count ? std::optional(std::move(slot)) : std::nullopt;
}

NodeCounts* Backfill::counts_with(NodeIndex node) {
  const auto found = std::ranges::find_if(counts_, [&](const NodeCounts& each) { return each.nodes().test(node); });
  return found == counts_.end() ? nullptr : &*found;
}

void Backfill::name_nodes(const Bitmap& nodes) {
  const auto named =
      std::ranges::stable_partition(counts_, [&](auto& each) { return !each.nodes().intersects(nodes); });
  for (NodeCounts& counts : named)
    for (NodeCounts::Booking& booking : std::move(counts).name_nodes()) {
      Holding holding = *booked_[booking.number].sample;
      for (std::size_t i = 0; i < holding.shares.size(); ++i) holding.shares[i].node = booking.nodes[i];
      reserve({.start = booking.from, .end = booking.until, .holding = std::move(holding)});
      booked_[booking.number].nodes = std::move(booking.nodes);
    }
  counts_.erase(named.begin(), named.end());
}

const std::vector<NodeIndex>& Backfill::booked_nodes(std::size_t number) {
  for (NodeCounts& counts : std::exchange(counts_, {}))
    for (NodeCounts::Booking& booking : std::move(counts).name_nodes())
      booked_[booking.number].nodes = std::move(booking.nodes);
  return booked_[number].nodes;
}

}  // namespace flurm::sched
