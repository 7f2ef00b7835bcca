// sched/backfill/free_counts.hpp — rules out jobs that cannot start now by counting free nodes and CPUs.
#pragma once
#include <optional>
#include <vector>
#include "sched/select/place.hpp"

namespace flurm::sched {

/// Whether the job needs as many CPUs as it requests, all on cores that no other job uses.
bool needs_free_cores(const Demand& d);

/// Each partition is counted on first use. Later starts only reduce what is free, so the counts stay upper bounds.
class FreeCounts {
 public:
  FreeCounts(const Cluster& cluster, const Bitmap& usable, const Usage& usage)
      : cluster_(cluster), usable_(usable), usage_(usage), partitions_(cluster.partitions().size()) {}

  bool may_fit(const Shape& shape);
  /// Whether no job of any partition fits.
  bool is_full();

 private:
  struct Count {
    std::uint64_t nodes = 0, cpus = 0;
  };
  const Count& count(std::size_t partition);

  const Cluster& cluster_;
  const Bitmap& usable_;
  const Usage& usage_;
  std::vector<std::optional<Count>> partitions_;
};

}  // namespace flurm::sched
