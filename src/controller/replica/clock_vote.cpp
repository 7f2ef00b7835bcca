// replica/clock_vote.cpp — see clock_vote.hpp.
#include "replica/clock_vote.hpp"

#include <algorithm>
#include <utility>

#include "io/clock_anchor.hpp"

namespace flurm::ctld {

std::optional<ClockVerdict> vote_on_time(std::span<const ClockReading> readings, std::size_t controllers,
                                         std::int64_t logged_us) {
  for (const ClockReading& candidate : readings) {
    const auto agrees = [&](const ClockReading& other) { return io::clocks_agree(candidate.clock_us, other.clock_us); };
    if (2 * static_cast<std::size_t>(std::ranges::count_if(readings, agrees)) > controllers)
      return ClockVerdict{candidate.clock_us, true};
  }
  for (const ClockReading& each : readings)
    if (each.agreed_us) return ClockVerdict{*each.agreed_us, true};
  if (readings.size() < 2) return std::nullopt;
  const auto rank = [&](const ClockReading& each) {
    const bool is_behind = each.clock_us < logged_us - io::kClockToleranceUs;
    return std::pair(is_behind, is_behind ? -each.clock_us : each.clock_us);
  };
  return ClockVerdict{std::ranges::min(readings, {}, rank).clock_us, false};
}

}  // namespace flurm::ctld
