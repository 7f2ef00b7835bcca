// replica/clock_vote.hpp — decides which of the controllers' clocks is right.
//
// All times are offsets from this process's monotonic clock, in microseconds, so they do not age.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace flurm::ctld {

struct ClockReading {
  std::int64_t clock_us = 0;                ///< the controller's system clock
  std::optional<std::int64_t> agreed_us{};  ///< the result of its last vote that had a majority
};

struct ClockVerdict {
  std::int64_t offset_us = 0;
  bool is_agreed = false;  ///< by a majority, now or earlier
  bool operator==(const ClockVerdict&) const = default;
};

/// `readings`: of this controller first, then of those that responded, out of `controllers`. A majority decides.
/// Without one, an earlier majority's time still holds. Failing that, the earliest clock wins that is not behind
/// `logged_us`, the time of the last log entry: a clock that is ahead ends jobs, one that is behind only delays them.
/// Empty if there is nothing to compare with.
std::optional<ClockVerdict> vote_on_time(std::span<const ClockReading> readings, std::size_t controllers,
                                         std::int64_t logged_us);

}  // namespace flurm::ctld
