// noded/reporting/helpers.hpp — the site's programs that tell and set this node's features (helpers.conf,
// docs/configure/nodes.md), and those that reboot it or switch it off.
#pragma once
#include <string>

#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// Comma lists; both empty where helpers.conf has nothing for this node.
struct NodeFeatures {
  std::string offered, active;
};
/// Asks each helper once. One that fails is logged, and has nothing active.
io::Task<NodeFeatures> ask_helpers(NodeContext& node);

enum class AfterHelpers : std::uint8_t {
  reboot,
  no_reboot,  ///< all features were rebootless
  failed,     ///< the controller has been told to set the node down
};
/// Has each feature of the comma list set by its helper.
io::Task<AfterHelpers> set_features(NodeContext& node, std::string features);

/// Runs the PowerAction of that name, or without one RebootProgram, with the features behind its arguments. False, with
/// a line in the log: there is none to run here.
io::Task<bool> run_reboot_action(NodeContext& node, std::string name, std::string features);
/// The same for one that stands for SuspendProgram, with the node's name behind its arguments.
io::Task<void> run_power_action(NodeContext& node, std::string name);

}  // namespace flurm::noded
