// state/site_rules.hpp — the formats from which commands follow Slurm in the life of reservations and nodes.
#pragma once
#include <cstdint>

namespace flurm::state {

/// The state knows which of ResvProlog and ResvEpilog have run.
inline constexpr std::uint16_t kTracksReservationScripts = 17;
/// A change to a reservation that has begun starts a new accounting record.
inline constexpr std::uint16_t kSplitsReservationRecords = 17;
/// A floating reservation with a fixed end is deleted after that.
inline constexpr std::uint16_t kEndsFloatingReservations = 17;
/// A node that returns to service by registering forgets its ResumeAfter.
inline constexpr std::uint16_t kForgetsResumeAfter = 17;

}  // namespace flurm::state
