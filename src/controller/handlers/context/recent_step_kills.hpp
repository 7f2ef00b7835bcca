// handlers/context/recent_step_kills.hpp — recognizes the second request of one `scancel JOB.STEP`.
#pragma once
#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

#include "base/types.hpp"
#include "io/clock.hpp"

namespace flurm::ctld {

/// scancel sends its request twice if a pending job follows the step's job in the job list. The step may be gone by the
/// time the second one arrives. Source: slurm 24.11 src/scancel/scancel.c _verify_job_ids().
class RecentStepKills {
 public:
  struct Kill {
    JobId job;
    std::uint32_t restart_count = 0, step = 0, uid = 0;
    bool operator==(const Kill&) const = default;
  };

  void add(const Kill& kill) {
    constexpr std::size_t kMax = 1024;
    if (kills_.size() == kMax) kills_.pop_front();
    kills_.emplace_back(kill, io::monotonic_ms());
  }

  bool has(const Kill& kill) const {
    constexpr std::uint64_t kValidMs = 2000;
    const std::uint64_t now_ms = io::monotonic_ms();
    return std::ranges::any_of(kills_,
                               [&](const auto& each) { return each.first == kill && now_ms - each.second < kValidMs; });
  }

 private:
  std::deque<std::pair<Kill, std::uint64_t>> kills_;  // with the time of each
};

}  // namespace flurm::ctld
