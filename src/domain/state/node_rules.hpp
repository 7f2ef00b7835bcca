// state/node_rules.hpp — the formats from which node states and their accounting events follow Slurm 26.05.
#pragma once
#include <cstdint>

namespace flurm::state {

/// Powered-down and FUTURE nodes have events, and a change between DRAIN and FAIL starts a new one.
inline constexpr std::uint16_t kReportsPlannedDown = 18;
/// An unexpected reboot also sets an idle node DOWN.
inline constexpr std::uint16_t kChecksIdleReboots = 18;
/// A reboot times out after the node's own ResumeTimeout, and then keeps its drain and its next state.
inline constexpr std::uint16_t kKeepsNextState = 18;
/// Repeating an update keeps the reason's time, and UNDRAIN makes a DOWN node register.
inline constexpr std::uint16_t kRefinesNodeUpdates = 18;
/// --no-kill does not apply to a job that is still CONFIGURING.
inline constexpr std::uint16_t kRequeuesConfiguringJobs = 18;
/// scontrol power up force.
inline constexpr std::uint16_t kForcesPowerUp = 18;

}  // namespace flurm::state
