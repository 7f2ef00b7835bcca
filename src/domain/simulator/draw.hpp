// simulator/draw.hpp — chance that is a function of its arguments, so that every run can be repeated.
#pragma once
#include <cstdint>
#include <initializer_list>

namespace flurm::simulator {

/// Evenly spread from 0 to below 1: the finalizer of SplitMix64 (Steele, Lea and Flood 2014), applied to each key.
inline double drawn_from(std::initializer_list<std::uint64_t> keys) {
  std::uint64_t x = 0;
  for (const std::uint64_t each : keys) {
    x += each + 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    x ^= x >> 31;
  }
  return static_cast<double>(x >> 11) * 0x1p-53;
}

}  // namespace flurm::simulator
