// sched/timeline/reserve_gres.hpp — chooses the devices and cores of a reservation with TRES=gres/….
#pragma once
#include <optional>
#include <vector>

#include "sched/timeline/reserve.hpp"

namespace flurm::sched {

/// Is offered one node after the other, and takes from each as much as it can. Every node that it takes gets some of
/// each GRES and at least one core; without a count of cores, one for each device.
class GresReserver {
 public:
  explicit GresReserver(const Wish& wish);

  /// `taken`: the devices of jobs and other reservations. Returns nothing if the node has too little.
  std::optional<model::ReservedNode> take(const NodeInfo& node, ConstCores free, std::vector<model::GresShare> taken);
  bool done() const { return done_; }

 private:
  bool per_node_, counts_cores_;
  std::uint64_t nodes_left_;  // 0: as many as it takes
  std::uint64_t cores_left_;
  std::vector<model::GresCount> gres_left_;
  bool done_ = false;
};

}  // namespace flurm::sched
