// replica/clock_vote_test.cpp — which clock the controllers believe.
#include "replica/clock_vote.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace flurm::ctld {
namespace {

constexpr std::int64_t kRight = 1'700'000'000'000'000, kHour = 3'600'000'000;

std::optional<ClockVerdict> vote(const std::vector<ClockReading>& readings, std::size_t controllers) {
  return vote_on_time(readings, controllers, kRight - kHour / 2);
}

TEST(ClockVote, a_majority_outvotes_the_own_clock_and_an_earlier_vote) {
  EXPECT_EQ(vote({{kRight + kHour}, {kRight}, {kRight + 1}}, 3), ClockVerdict(kRight, true));
  EXPECT_EQ(vote({{kRight, kRight - kHour}, {kRight + 1, kRight - kHour}}, 3), ClockVerdict(kRight, true));
}

TEST(ClockVote, without_a_majority_the_last_agreed_time_holds) {
  EXPECT_EQ(vote({{kRight + kHour, kRight}}, 3), ClockVerdict(kRight, true));
  EXPECT_EQ(vote({{kRight + kHour, kRight}, {kRight, kRight}}, 2), ClockVerdict(kRight, true));
  EXPECT_EQ(vote({{kRight - kHour / 4}, {kRight, kRight}}, 2), ClockVerdict(kRight, true)) << "after a restart";
}

TEST(ClockVote, at_the_start_the_earliest_plausible_clock_wins) {
  EXPECT_EQ(vote({{kRight + kHour}}, 3), std::nullopt);
  EXPECT_EQ(vote({{kRight + kHour}, {kRight}}, 3), ClockVerdict(kRight, false));
  EXPECT_EQ(vote({{0}, {kRight}}, 3), ClockVerdict(kRight, false));
  EXPECT_EQ(vote({{0}, {kRight - kHour}}, 3), ClockVerdict(kRight - kHour, false));
}

}  // namespace
}  // namespace flurm::ctld
