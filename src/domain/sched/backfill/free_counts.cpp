// sched/backfill/free_counts.cpp — see free_counts.hpp.
#include "sched/backfill/free_counts.hpp"

namespace flurm::sched {

bool needs_free_cores(const Demand& d) {
  return d.unit != Unit::node && d.sharing != Sharing::row && d.core_spec == kNoVal16 && !d.overcommit;
}

const FreeCounts::Count& FreeCounts::count(std::size_t partition) {
  std::optional<Count>& known = partitions_[partition];
  if (known) return *known;
  Count sum;
  (cluster_.partitions()[partition].nodes & usable_).for_each([&](std::size_t i) {
    const auto node = static_cast<NodeIndex>(i);
    std::uint64_t cores = 0;
    for (std::size_t word = 0; word < cluster_.words(); ++word)
      cores += count_bits(cluster_.cores(node)[word] & ~usage_.busy(node)[word]);
    if (cores == 0) return;
    ++sum.nodes;
    sum.cpus += cores * cluster_.node(node).cpus_per_core;
  });
  return known.emplace(sum);
}

bool FreeCounts::may_fit(const Shape& shape) {
  const Demand& d = shape.demand;
  if (d.sharing == Sharing::row) return true;
  const Count& free = count(shape.partition);
  return free.nodes >= d.min_nodes && (!needs_free_cores(d) || free.cpus >= d.min_cpus);
}

bool FreeCounts::is_full() {
  if (usage_.counts_partitions()) return false;  // cores may be oversubscribed
  for (std::size_t partition = 0; partition < partitions_.size(); ++partition)
    if (count(partition).nodes != 0) return false;
  return true;
}

}  // namespace flurm::sched
