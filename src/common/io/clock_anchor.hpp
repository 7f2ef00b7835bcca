// io/clock_anchor.hpp — keeps io::now() steady while this host's system clock is wrong. Process-wide and thread-safe.
#pragma once
#include <cstdint>
#include <optional>

namespace flurm::io {

/// Clocks that differ by no more than this agree.
inline constexpr std::int64_t kClockToleranceUs = 5'000'000;

/// Unix microseconds of the system clock, regardless of any anchor.
std::int64_t system_clock_us();

/// Microseconds since the boot. Unlike monotonic_us(), it includes the time for which the host was suspended.
std::int64_t boot_clock_us();

/// Declares that the right time is monotonic_us() + `offset_us`. While the system clock disagrees with that, now() and
/// now_us() ignore it. Without an offset, they always follow the system clock.
void anchor_clock(std::optional<std::int64_t> offset_us);

constexpr bool clocks_agree(std::int64_t a_us, std::int64_t b_us) {
  return a_us - b_us <= kClockToleranceUs && b_us - a_us <= kClockToleranceUs;
}

}  // namespace flurm::io
