// noded/launch_spec/topology_address.hpp — a node's place in the network, for SLURM_TOPOLOGY_ADDR.
#pragma once
#include <string>
#include <vector>
#include "model/topology.hpp"

namespace flurm::noded {

/// What comes before the node's name, and before "node" in the pattern: "top.leaf." and "switch.switch.".
struct TopologyAddress {
  std::string path, pattern;
};

/// In the first topology, which must exist. place: Topology= of the node's line.
TopologyAddress topology_address(const std::vector<model::Topology>& topologies, const std::string& node,
                                 const std::string& place);

}  // namespace flurm::noded
