// state/lifetime_rules.hpp — the formats from which commands follow Slurm in events of a long-lived cluster.
#pragma once
#include <cstdint>

namespace flurm::state {

/// A job that exits in its grace time has been preempted.
inline constexpr std::uint16_t kPreemptsInGraceTime = 17;
/// --mail-type=END without FAIL also covers a job that fails.
inline constexpr std::uint16_t kMailsEveryEnd = 17;
/// A reboot keeps a drain that it did not set. DRAIN and FAIL replace each other.
inline constexpr std::uint16_t kKeepsDrains = 17;
/// The end of an occurrence of a recurring reservation ends its jobs.
inline constexpr std::uint16_t kEndsOccurrences = 17;
/// A job that backfill has shortened to fit before a reservation may start.
inline constexpr std::uint16_t kStartsShortenedJobs = 17;
/// A crontab does not cancel a job that has taken over the ID of one of its lines.
inline constexpr std::uint16_t kChecksCronOwners = 17;

}  // namespace flurm::state
