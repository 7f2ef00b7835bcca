// wire/requeue_unstarted.hpp — how flurmnd has a job requeued whose script a fault of the node kept from starting.
#pragma once
#include <cstdint>

namespace flurm::wire {

/// Flags of REQUEST_JOB_REQUEUE: JOB_CONFIGURING and JOB_POWER_UP_NODE. slurmctld and earlier releases ignore both.
inline constexpr std::uint32_t kRequeueUnstarted = 1U << 14 | 1U << 18;

}  // namespace flurm::wire
