// base/sharing_words.hpp — the values of SLURM_JOB_OVERSUBSCRIBE and SLURM_JOB_EXCLUSIVE.
#pragma once
#include <array>
#include <cstddef>
#include <string_view>

namespace flurm {

/// For a job_shared, which releases before 26.05 use in place of the other two.
inline std::string_view shared_word(std::size_t value) {
  constexpr std::array kWords{"NO", "YES", "USER", "MCS", "TOPO"};
  return value < kWords.size() ? kWords[value] : "OK";
}

inline std::string_view oversubscribe_word(std::size_t value) { return value < 2 ? shared_word(value) : "OK"; }

inline std::string_view exclusive_word(std::size_t value) { return value == 1 ? "NODE" : shared_word(value); }

}  // namespace flurm
