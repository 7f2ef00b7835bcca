// base/histogram.hpp — how long something took, counted in buckets that suit microseconds and seconds alike.
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <numeric>

namespace flurm {

struct Histogram {
  /// The largest value of each bucket. The state stores histograms, so these never change.
  static constexpr std::array<std::uint64_t, 15> kBounds{
      1, 3, 10, 30, 100, 300, 1'000, 3'000, 10'000, 30'000, 100'000, 300'000, 1'000'000, 3'000'000, 10'000'000};

  std::array<std::uint64_t, kBounds.size() + 1> counts{};  ///< the last one: above all bounds
  std::uint64_t sum = 0;

  void add(std::uint64_t value) {
    ++counts[static_cast<std::size_t>(std::ranges::lower_bound(kBounds, value) - kBounds.begin())];
    sum += value;
  }
  std::uint64_t count() const { return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0}); }
};

}  // namespace flurm
