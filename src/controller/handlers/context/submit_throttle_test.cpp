// handlers/context/submit_throttle_test.cpp — the allowance of job_submit/throttle.
#include "handlers/context/submit_throttle.hpp"

#include <gtest/gtest.h>

namespace flurm::ctld {
namespace {

TEST(SubmitThrottle, the_allowance_returns_evenly_and_is_not_saved_up) {
  constexpr std::uint64_t kMinuteMs = 60'000;
  SubmitThrottle throttle;
  const auto admitted_at = [&](std::uint64_t minute) {
    int count = 0;
    while (count < 100 && throttle.admit(1000, 2, minute * kMinuteMs)) ++count;
    return count;
  };
  EXPECT_EQ(admitted_at(0), 2);
  EXPECT_TRUE(throttle.admit(1001, 2, 0));
  EXPECT_EQ(admitted_at(29), 0);
  EXPECT_EQ(admitted_at(30), 1);
  EXPECT_EQ(admitted_at(600), 2);
  EXPECT_TRUE(throttle.admit(1000, 0, 600 * kMinuteMs));
}

}  // namespace
}  // namespace flurm::ctld
