// wire/show_current.hpp — how flurmnd marks a query whose response it acts on.
#pragma once
#include <cstdint>

namespace flurm::wire {

/// In show_flags of REQUEST_JOB_INFO_SINGLE and REQUEST_NODE_INFO_SINGLE: the response must not come from a stale
/// state. slurmctld and earlier releases ignore this bit.
inline constexpr std::uint16_t kShowCurrent = 1U << 15;

}  // namespace flurm::wire
