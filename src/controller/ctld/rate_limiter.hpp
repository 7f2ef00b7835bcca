// ctld/rate_limiter.hpp — SlurmctldParameters=rl_enable: a token bucket for each user. Not thread-safe.
#pragma once
#include <cstdint>
#include <optional>
#include <unordered_map>
#include "conf/options.hpp"

namespace flurm::ctld {

class RateLimiter {
 public:
  struct Verdict {
    std::optional<std::uint64_t> delay_ms = 0;  ///< until the request may be handled; none: it is rejected
    bool should_log = false;                    ///< it exceeds the limit, and rl_log_freq allows a message
    bool is_table_full = false;                 ///< it is not limited for that reason
  };

  /// Takes a token, or reserves one that arrives within `delay_max_ms`. `now_ms` must not decrease.
  Verdict take(const conf::ControllerOptions& options, std::uint32_t uid, std::uint64_t now_ms,
               std::uint64_t delay_max_ms);

 private:
  struct Bucket {
    std::int64_t tokens = 0;  // negative: reserved
    std::uint64_t refilled_ms = 0, silent_until_ms = 0;
    void refill(const conf::ControllerOptions& options, std::uint64_t now_ms);
  };
  Bucket* find_or_add(const conf::ControllerOptions& options, std::uint32_t uid, std::uint64_t now_ms);

  std::unordered_map<std::uint32_t, Bucket> buckets_;
  std::uint64_t next_sweep_ms_ = 0;
};

}  // namespace flurm::ctld
