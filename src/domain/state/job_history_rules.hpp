// state/job_history_rules.hpp — the formats from which requeues and dependencies follow current Slurm.
#pragma once
#include <cstdint>

namespace flurm::state {

/// A suspended job that is requeued ends its run at the suspension, and is held if a person suspended it.
inline constexpr std::uint16_t kHoldsRequeuedSuspended = 18;
/// A held or dependent job is not eligible at its begin time. Clearing no dependencies keeps the eligible time.
inline constexpr std::uint16_t kEligibleAfterDependencies = 18;
/// `after` waits while the other job is CONFIGURING, and SPECIAL_EXIT satisfies `afternotok`.
inline constexpr std::uint16_t kDependsOnStateFlags = 18;

}  // namespace flurm::state
