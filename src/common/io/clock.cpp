// io/clock.cpp — the kernel's clocks.
#include "io/clock.hpp"

#include <atomic>
#include <ctime>
#include <limits>

#include "io/clock_anchor.hpp"

namespace flurm::io {
namespace {

constexpr std::int64_t kNoAnchor = std::numeric_limits<std::int64_t>::min();
std::atomic<std::int64_t> anchor_us{kNoAnchor};

std::int64_t read_us(clockid_t id) {
  timespec t{};
  clock_gettime(id, &t);
  return std::int64_t{t.tv_sec} * 1'000'000 + t.tv_nsec / 1000;
}

}  // namespace

std::int64_t system_clock_us() { return read_us(CLOCK_REALTIME); }
std::int64_t boot_clock_us() { return read_us(CLOCK_BOOTTIME); }
void anchor_clock(std::optional<std::int64_t> offset_us) { anchor_us = offset_us.value_or(kNoAnchor); }

std::int64_t now_us() {
  const std::int64_t system_us = system_clock_us(), offset_us = anchor_us.load(std::memory_order_relaxed);
  if (offset_us == kNoAnchor) return system_us;
  const std::int64_t anchored_us = read_us(CLOCK_MONOTONIC) + offset_us;
  return clocks_agree(system_us, anchored_us) ? system_us : anchored_us;
}

TimeS now() { return {now_us() / 1'000'000}; }
std::uint64_t monotonic_us() { return static_cast<std::uint64_t>(read_us(CLOCK_MONOTONIC)); }
std::uint64_t monotonic_ms() { return monotonic_us() / 1000; }

}  // namespace flurm::io
