// state/job_features.hpp — the formats that brought further options of jobs.
#pragma once
#include <cstdint>

namespace flurm::state {

/// A job with --qos=a,b can start in any of them. Before, it got the first.
inline constexpr std::uint16_t kHasQosLists = 19;
/// The memory of a running job can be reduced.
inline constexpr std::uint16_t kReducesMemory = 19;
/// --network=unique-channel-per-segment.
inline constexpr std::uint16_t kHasSegmentChannels = 19;
/// The components of a heterogeneous job with --dependency=singleton do not wait for each other.
inline constexpr std::uint16_t kHasHetSingletons = 19;
/// MaxBatchRequeue counts the requeues that a node requests after a failed prolog.
inline constexpr std::uint16_t kCountsFailedPrologs = 19;

}  // namespace flurm::state
