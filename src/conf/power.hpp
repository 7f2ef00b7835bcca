// conf/power.hpp — what the keys of power saving mean.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "conf/config.hpp"

namespace flurm::conf {

/// There are both programs, and a SuspendTime of the cluster, a partition or a node.
bool saves_power(const Config& config);

/// One part of SuspendExcNodes.
struct KeptNodes {
  std::vector<std::string> names;  ///< of nodes or NodeSets
  std::uint32_t count = 0;         ///< so many of them that are on stay on; 0: all
};
/// "login,n[1-10,15]:4". Errors: invalid_node_name, also for more than kMaxHosts names.
Result<std::vector<KeptNodes>> parse_kept_nodes(std::string_view text);

/// SuspendExcStates.
struct KeptStates {
  bool down = false;
  std::uint32_t flags = 0;  ///< node_flag
  std::string unknown;      ///< the first word that is no such state; the others count all the same
};
KeptStates parse_kept_states(std::string_view text);

}  // namespace flurm::conf
