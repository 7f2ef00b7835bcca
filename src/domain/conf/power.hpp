// conf/power.hpp — what the keys of power saving mean.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "conf/config.hpp"

namespace flurm::conf {

/// The PowerAction line of that name, in any case; null: there is none.
const PowerAction* find_power_action(const Config& config, std::string_view name);
/// What SuspendProgram and its kin mean by `value`: the action of that name, or else a program that runs on the
/// controller. None: it is neither a name nor an absolute path.
std::optional<PowerAction> power_action_of(const Config& config, std::string_view value);
/// The action `name`, or without one what RebootProgram means; its path runs on the node, unless
/// reboot_from_controller.
std::optional<PowerAction> reboot_action(const Config& config, std::string_view name = {});

/// SuspendProgram and ResumeProgram are usable.
bool has_power_programs(const Config& config);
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
