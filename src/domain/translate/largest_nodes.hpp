// translate/largest_nodes.hpp — the most CPUs that a node of a partition has, looked for once for a whole list of jobs.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>

#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// For one state and one thread.
class LargestNodes {
 public:
  std::uint32_t cpus(const state::ClusterState& state, const model::Partition& partition) {
    const auto [found, is_new] = cpus_.try_emplace(&partition, 1);
    if (is_new)
      for (const model::NodeId id : partition.nodes)
        found->second = std::max<std::uint32_t>(found->second, state.node(id)->config.cpus);
    return found->second;
  }

 private:
  std::map<const model::Partition*, std::uint32_t> cpus_;
};

}  // namespace flurm::ctld
