// ctld/rate_limiter_test.cpp — refills, reservations and the table's limit.
#include "ctld/rate_limiter.hpp"

#include <gtest/gtest.h>

namespace flurm::ctld {
namespace {

using Parameters = conf::OptionList<conf::ControllerOptions>;

TEST(RateLimiter, refills_each_period_up_to_the_bucket_size) {
  const Parameters options("rl_bucket_size=5,rl_refill_rate=3,rl_refill_period=10");
  RateLimiter limiter;
  const auto burst = [&](std::uint64_t now_ms) {
    int accepted = 0;
    while (limiter.take(options, 1, now_ms, 0).delay_ms) ++accepted;
    return accepted;
  };
  EXPECT_EQ(burst(0), 5);
  EXPECT_EQ(burst(9'999), 0);
  EXPECT_EQ(burst(19'999), 3);
  EXPECT_EQ(burst(20'000), 3);
  EXPECT_EQ(burst(1'000'000), 5);
}

TEST(RateLimiter, delayed_requests_reserve_their_tokens) {
  const Parameters options("rl_bucket_size=2,rl_log_freq=-1");
  RateLimiter limiter;
  for (const std::uint64_t delay_ms : {0, 0, 1000, 1000, 2000, 2000})
    EXPECT_EQ(limiter.take(options, 1, 0, 2500).delay_ms, delay_ms);
  EXPECT_FALSE(limiter.take(options, 1, 0, 2500).delay_ms);
  EXPECT_FALSE(limiter.take(options, 1, 2000, 0).delay_ms);
  EXPECT_FALSE(limiter.take(options, 1, 2000, 0).should_log);
}

TEST(RateLimiter, idle_users_make_room) {
  const Parameters options("rl_table_size=1");
  RateLimiter limiter;
  EXPECT_FALSE(limiter.take(options, 1, 0, 0).is_table_full);
  EXPECT_TRUE(limiter.take(options, 2, 0, 0).is_table_full);
  EXPECT_FALSE(limiter.take(options, 2, 1000, 0).is_table_full);
}

}  // namespace
}  // namespace flurm::ctld
