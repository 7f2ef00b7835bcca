// handlers/context/submit_throttle.hpp — job_submit/throttle: limits how many jobs each user submits in an hour.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>

namespace flurm::ctld {

/// A user can submit an hour's jobs at once, and the allowance returns evenly over the next hour. Loop thread only.
class SubmitThrottle {
 public:
  /// Counts the job if it is allowed. jobs_per_hour: 0 is no limit. now_ms: of a monotonic clock.
  bool admit(std::uint32_t uid, std::uint32_t jobs_per_hour, std::uint64_t now_ms) {
    if (!would_admit(uid, jobs_per_hour, now_ms)) return false;
    if (jobs_per_hour != 0) users_[uid] = {used(uid, jobs_per_hour, now_ms) + kHourMs, now_ms};
    return true;
  }
  bool would_admit(std::uint32_t uid, std::uint32_t jobs_per_hour, std::uint64_t now_ms) const {
    return jobs_per_hour == 0 || used(uid, jobs_per_hour, now_ms) + kHourMs <= jobs_per_hour * kHourMs;
  }

 private:
  static constexpr std::uint64_t kHourMs = 3'600'000;
  /// A job adds kHourMs, and each millisecond takes jobs_per_hour away.
  struct Usage {
    std::uint64_t amount = 0, at_ms = 0;
  };

  std::uint64_t used(std::uint32_t uid, std::uint32_t jobs_per_hour, std::uint64_t now_ms) const {
    const auto found = users_.find(uid);
    if (found == users_.end() || now_ms - found->second.at_ms >= kHourMs) return 0;
    return found->second.amount - std::min(found->second.amount, (now_ms - found->second.at_ms) * jobs_per_hour);
  }

  std::map<std::uint32_t, Usage> users_;
};

}  // namespace flurm::ctld
