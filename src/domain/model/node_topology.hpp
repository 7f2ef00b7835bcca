// model/node_topology.hpp — a node's own place in the topologies: Topology= of its NodeName line, or of scontrol.
#pragma once
#include <map>
#include "base/result.hpp"
#include "model/partition.hpp"

namespace flurm::model {

/// Node names by their place, which lists topologies with a path of switches, a block, or a ring and a position:
/// "tree:root:leaf,blocks:b1,rings:r1:0".
using NodePlaces = std::map<std::string, std::vector<std::string>>;

/// Takes the nodes out of all topologies and puts them in their places. Switches below a known one are created.
/// Errors, after which nothing has changed: requested_topo_config_unavailable.
Result<void> move_nodes(Settings& settings, const NodePlaces& places);

/// The present place of each of these nodes, as move_nodes() takes it. Places in a torus cannot be written.
std::map<std::string, std::string> places_of(const Settings& settings, const std::vector<std::string>& names);

}  // namespace flurm::model
