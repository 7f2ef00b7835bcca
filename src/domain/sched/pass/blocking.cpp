// sched/pass/blocking.cpp — see blocking.hpp.
#include "sched/pass/blocking.hpp"

#include <bit>

#include "sched/explain/gpus_out_of_service.hpp"

namespace flurm::sched {

Blocking::Blocking(const PassInput& in, const AssocLimits& accounting, Decisions& decisions)
    : in_(in), accounting_(accounting), decisions_(decisions), available_(in.inventory.usable()) {
  partitions_.resize(in.cluster.partitions().size());
  blocked_reservations_.resize(in.inventory.reservations().size());
  for (const std::string& name : in.limits.closed_partitions)
    if (const std::size_t index = in.cluster.partition_index(name); index < partitions_.size())
      partitions_[index] = {.is_blocked = true, .is_stopped = true};
}

bool Blocking::hold_back_stretch(std::span<const QueueEntry> entries, std::uint64_t only_behind) {
  for (std::uint64_t left = only_behind; left != 0; left &= left - 1)
    if (const auto index = static_cast<std::size_t>(std::countr_zero(left)); !is_blocked(index) || is_stopped(index))
      return false;
  if (only_behind != 0) held_back_.add(entries);
  return only_behind != 0;
}

bool Blocking::blocks_nothing(const QueueEntry& entry) const {
  const model::BackfillOptions& options = in_.limits.options;
  if (options.bf_min_age_reserve != 0 && in_.waited_s(entry) < options.bf_min_age_reserve) return true;
  const std::uint32_t threshold = accounting_.priority_threshold(in_.job_of(entry), entry.partition);
  return entry.priority < (threshold != 0 ? threshold : options.bf_min_prio_reserve);
}

void Blocking::stop(const QueueEntry& entry, model::JobReason limit) {
  decisions_.set_reason(entry.job, limit);
  // After max_powered_nodes, the jobs behind it may still fit on nodes that are on.
  if (in_.limits.stops_at_limits && !in_reservation(entry) && limit != model::JobReason::max_powered_nodes)
    partitions_[entry.partition].is_stopped = true;
}

void Blocking::clear_stops() {
  for (PartitionFlags& flags : partitions_) flags.is_stopped = false;
}

void Blocking::block_for(const QueueEntry& entry, Outcome outcome) {
  if (blocks_nothing(entry)) return;
  const Shape& shape = *entry.shape;
  if (shape.required.size() != 0 && shape.required.count() >= shape.demand.min_nodes) {
    // It waits for a GPU that is out of service, which other jobs cannot delay.
    if (outcome == Outcome::not_available && shape.required.subset_of(available_) &&
        nodes_lacking_gpus(in_.cluster, shape).intersects(shape.required))
      return;
    // Jobs further down may not take the nodes that it names, but need not wait with it. Backfill ensures that they do
    // not delay it by taking other nodes that it needs too.
    withhold(shape.required);
    if (outcome == Outcome::busy && in_.has_backfill()) defer_to_backfill(entry.partition);
  } else if (outcome == Outcome::busy) {
    block_behind(entry);
  }
}

void Blocking::block_behind(const QueueEntry& entry) {
  if (!in_reservation(entry)) return block(entry.partition);
  blocked_reservations_[entry.reservation] = true;
  // A job that may also use unreserved nodes must not be delayed on those.
  const bool uses_other_nodes = in_.reservation_of(entry).has(model::resv_flag::flex | model::resv_flag::any_nodes);
  if (!uses_other_nodes || in_.job_of(entry).request->reservation.empty()) return;
  if (in_.has_backfill()) return defer_to_backfill(entry.partition);
  partitions_[entry.partition].is_blocked = true;
}

void Blocking::block(std::size_t partition) {
  partitions_[partition].is_blocked = true;
  withhold(in_.partition_nodes(partition));
}

void Blocking::withhold(const Bitmap& nodes) {
  available_.and_not(nodes);
  for (auto& [job, awaited] : awaited_) awaited.and_not(nodes);
}

void Blocking::defer_to_backfill(std::size_t partition) {
  for (std::size_t other = 0; other < partitions_.size(); ++other)
    if (!needs_backfill(other))
      partitions_[other].needs_backfill = in_.partition_nodes(other).intersects(in_.partition_nodes(partition));
}

}  // namespace flurm::sched
