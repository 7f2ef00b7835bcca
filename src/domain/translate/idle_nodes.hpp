// translate/idle_nodes.hpp — the idle CPUs and GPUs of each node, from which the causes take their parts.
#pragma once
#include <vector>

#include "state/accounting/idle_history.hpp"
#include "state/cluster_state.hpp"

namespace flurm::ctld {

struct CpusAndGpus {
  std::uint64_t cpus = 0, gpus = 0;

  bool is_empty() const { return cpus == 0 && gpus == 0; }
  CpusAndGpus times(std::uint64_t factor) const { return {cpus * factor, gpus * factor}; }
  void add(CpusAndGpus more) { *this = {cpus + more.cpus, gpus + more.gpus}; }
  /// Removes as much of `wanted` as there is, and returns it.
  CpusAndGpus take(CpusAndGpus wanted) {
    const CpusAndGpus taken{std::min(cpus, wanted.cpus), std::min(gpus, wanted.gpus)};
    *this = {cpus - taken.cpus, gpus - taken.gpus};
    return taken;
  }
};

struct IdleNode {
  const model::Node* node = nullptr;  ///< null: it is not a part of the capacity
  CpusAndGpus capacity;
  CpusAndGpus idle;            ///< in service, not allocated, and not explained yet
  std::uint64_t free_mib = 0;  ///< unlimited where memory is not allocated
};

/// `state` must outlive it.
class IdleNodes {
 public:
  /// Counts what is allocated, unavailable, or in an active reservation.
  IdleNodes(const state::ClusterState& state, TimeS now);

  IdleNode* find(model::NodeId id) { return id < nodes_.size() && nodes_[id].node ? &nodes_[id] : nullptr; }
  bool has_idle() const;
  /// Gives `part` as much of `wanted` as is idle on the node, and returns that.
  CpusAndGpus assign(IdleNode& node, state::Occupancy part, CpusAndGpus wanted);
  /// What is left has no demand.
  state::OccupiedTime finish();

 private:
  void add(const state::ClusterState& state, const model::Node& node, CpusAndGpus capacity);
  void reserve(const state::ClusterState& state, const model::Reservation& reservation);

  std::vector<IdleNode> nodes_;  // by ID
  state::OccupiedTime counts_;
};

}  // namespace flurm::ctld
