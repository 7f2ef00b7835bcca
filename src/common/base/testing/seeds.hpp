// base/testing/seeds.hpp — the seeds that a random test runs.
#pragma once
#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "base/numbers.hpp"

namespace flurm {

/// The value of an environment variable.
inline std::uint64_t number_in(const char* variable, std::uint64_t otherwise) {
  const char* text = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): one thread
  return text != nullptr ? leading_number<std::uint64_t>(text) : otherwise;
}

/// FLURM_SEEDS, or else the test's usual count, which slow builds limit with FLURM_MAX_SEEDS.
inline std::uint64_t count_of_seeds(std::uint64_t usual) {
  return number_in("FLURM_SEEDS", std::min(usual, number_in("FLURM_MAX_SEEDS", usual)));
}

}  // namespace flurm
