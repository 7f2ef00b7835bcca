// ctld/rate_limiter.cpp — see rate_limiter.hpp.
#include "ctld/rate_limiter.hpp"

#include <algorithm>

namespace flurm::ctld {

void RateLimiter::Bucket::refill(const conf::ControllerOptions& options, std::uint64_t now_ms) {
  const std::uint64_t period_ms = options.rl_refill_period * 1000ULL;
  const std::uint64_t periods = (now_ms - refilled_ms) / period_ms;
  refilled_ms += periods * period_ms;
  tokens = std::min<std::int64_t>(tokens + static_cast<std::int64_t>(periods * options.rl_refill_rate),
                                  options.rl_bucket_size);
}

/// A full bucket equals a new one, so its place can be reused.
RateLimiter::Bucket* RateLimiter::find_or_add(const conf::ControllerOptions& options, std::uint32_t uid,
                                              std::uint64_t now_ms) {
  if (const auto found = buckets_.find(uid); found != buckets_.end()) return &found->second;
  if (buckets_.size() >= options.rl_table_size && now_ms >= next_sweep_ms_) {
    next_sweep_ms_ = now_ms + 1000;
    for (auto& [user, bucket] : buckets_) bucket.refill(options, now_ms);
    std::erase_if(buckets_, [&](const auto& each) { return each.second.tokens == options.rl_bucket_size; });
  }
  if (buckets_.size() >= options.rl_table_size) return nullptr;
  return &(buckets_[uid] = {.tokens = options.rl_bucket_size, .refilled_ms = now_ms});
}

RateLimiter::Verdict RateLimiter::take(const conf::ControllerOptions& options, std::uint32_t uid, std::uint64_t now_ms,
                                       std::uint64_t delay_max_ms) {
  Bucket* const bucket = find_or_add(options, uid, now_ms);
  if (!bucket) return {.is_table_full = true};
  bucket->refill(options, now_ms);
  if (bucket->tokens > 0) {
    --bucket->tokens;
    return {};
  }
  const bool should_log = options.rl_log_freq >= 0 && now_ms >= bucket->silent_until_ms;
  if (should_log) bucket->silent_until_ms = now_ms + static_cast<std::uint64_t>(options.rl_log_freq) * 1000;
  const std::uint64_t periods = static_cast<std::uint64_t>(-bucket->tokens) / options.rl_refill_rate + 1;
  const std::uint64_t delay_ms = bucket->refilled_ms + periods * options.rl_refill_period * 1000 - now_ms;
  if (delay_ms > delay_max_ms) return {.delay_ms = std::nullopt, .should_log = should_log};
  --bucket->tokens;
  return {.delay_ms = delay_ms, .should_log = should_log};
}

}  // namespace flurm::ctld
