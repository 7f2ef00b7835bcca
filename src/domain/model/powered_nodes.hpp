// model/powered_nodes.hpp — which nodes count towards SlurmctldParameters=max_powered_nodes.
#pragma once
#include "model/node.hpp"

namespace flurm::model {

/// Its machine runs, or will for a job or a request. One that is powering down no longer counts, as in Slurm.
inline bool is_powered(const Node& node) {
  if (node.removed || node.base == NodeBase::future || node.has(node_flag::external)) return false;
  return !node.has(node_flag::powered_down | node_flag::powering_down) || node.has(node_flag::power_up) ||
         !node.jobs.empty();
}

}  // namespace flurm::model
