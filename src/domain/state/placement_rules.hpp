// state/placement_rules.hpp — formats that changed what jobs request, whom they preempt and where cloud nodes are.
#pragma once
#include <cstdint>

namespace flurm::state {

/// An update can change the MCS label of a pending job.
inline constexpr std::uint16_t kUpdatesMcsLabels = 19;

/// A CPU count that followed from --cpus-per-gpu follows an update of that option, or of the GPUs.
inline constexpr std::uint16_t kUpdatesCpusOfGres = 19;

/// A job that has borrowed the nodes of a reservation is cancelled for it, if its own mode would not end it.
inline constexpr std::uint16_t kEndsAllBorrowers = 19;

/// A cloud node returns to its configured place in the topologies when it is powered down.
inline constexpr std::uint16_t kRestoresCloudPlaces = 19;

}  // namespace flurm::state
