// noded/monitor/clock_check.hpp — compares this node's clock with those of other nodes.
//
// The time in a credential proves nothing: the controller's clock may be the wrong one, and a user can delay a launch.
#pragma once
#include <cstdint>

#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// What most of the nodes that respond agree on.
struct ClockVerdict {
  std::int64_t ahead_s = 0;  ///< 0 unless this node is so far ahead that every step's credential has expired
  bool is_rejected = false;  ///< they do not accept this node's credentials at all
};

/// Asks a few nodes, and takes two seconds at most.
io::Task<ClockVerdict> compare_clocks(NodeContext& node);

}  // namespace flurm::noded
