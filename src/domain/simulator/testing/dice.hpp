// simulator/testing/dice.hpp — for tests: choices that follow from a seed.
#pragma once
#include <cstdint>
#include <initializer_list>
#include <random>

namespace flurm::simulator::test {

class Dice {
 public:
  explicit Dice(std::uint64_t seed) : engine_(seed) {}
  std::uint32_t below(std::size_t limit) { return static_cast<std::uint32_t>(engine_() % limit); }
  bool chance(std::uint32_t percent) { return below(100) < percent; }
  template <class T>
  T one_of(std::initializer_list<T> choices) {
    return choices.begin()[below(choices.size())];
  }
  /// 1 to `most`, or else 0.
  std::uint16_t sometimes(std::uint32_t percent, std::uint16_t most) {
    return static_cast<std::uint16_t>(chance(percent) ? 1 + below(most) : 0);
  }

 private:
  std::mt19937_64 engine_;
};

}  // namespace flurm::simulator::test
