// state/node_update_rules.hpp — the formats from which the reasons and features of nodes follow Slurm 26.05.
#pragma once
#include <cstdint>

namespace flurm::state {

/// An invalid registration replaces the reason of an earlier one, and a valid one ends only a drain that they caused.
inline constexpr std::uint16_t kRenewsInvalidReason = 19;
/// A node that does not boot in time adds that to an administrator's reason.
inline constexpr std::uint16_t kAppendsResumeTimeout = 19;
/// A node keeps the reason that was given with a request to power it down.
inline constexpr std::uint16_t kKeepsPowerDownReason = 19;
/// Partitions follow their NodeSets when the features of nodes are updated.
inline constexpr std::uint16_t kFollowsNodeFeatures = 19;
/// A dynamic node that becomes FUTURE again forgets its cloud instance.
inline constexpr std::uint16_t kForgetsInstance = 19;

}  // namespace flurm::state
