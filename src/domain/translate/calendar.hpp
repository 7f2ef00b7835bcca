// translate/calendar.hpp — the times of recurring reservations and of usage resets.
#pragma once
#include "base/time_zone.hpp"
#include "conf/config.hpp"
#include "model/reservation.hpp"

namespace flurm::ctld {

/// ResvOverRun.
std::int64_t reservation_over_run_s(const conf::Config& config);

/// Whether a recurring reservation is due to move to its next occurrence.
bool occurrence_is_over(const model::Reservation& reservation, TimeS now);

/// Returns false for a reservation that does not recur. Days may have 23 or 25 hours.
/// Source: slurm 22.05 reservation.c _advance_resv_time().
bool move_to_next_occurrence(model::Reservation& reservation, TimeS now, TimeZone zone);

/// Call when the start has been set: `apply` needs the offset to compare occurrences, and knows no time zone.
void note_utc_offset(model::Reservation& reservation, TimeS now, TimeZone zone);

/// When PriorityUsageResetPeriod last ended; 0 if it never does.
/// Source: slurm 22.05 priority_multifactor.c _next_reset().
TimeS last_usage_reset(const conf::Config& config, TimeS boot_time, TimeS now, TimeZone zone);

}  // namespace flurm::ctld
