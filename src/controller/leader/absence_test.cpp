// leader/absence_test.cpp — for how long a leader waits for the nodes' news.
#include "leader/absence.hpp"

#include <gtest/gtest.h>

namespace flurm::ctld {
namespace {

TEST(Absence, a_short_pause_is_followed_by_a_short_wait) {
  Absence absence;
  absence.elected(TimeS{1000}, 0);
  absence.lead(TimeS{1000});
  for (std::int64_t now = 1001; now <= 1100; ++now) {
    absence.beat(TimeS{now});
    EXPECT_EQ(absence.unheard_until(TimeS{now}).v, now < 1017 ? 1000 : 0) << now;
  }
  absence.beat(TimeS{1103});
  EXPECT_EQ(absence.unheard_until(TimeS{1107}).v, 1103);
  EXPECT_EQ(absence.unheard_until(TimeS{1108}).v, 0);
  absence.beat(TimeS{5000});
  EXPECT_EQ(absence.unheard_until(TimeS{5016}).v, 5000);
  EXPECT_EQ(absence.unheard_until(TimeS{5017}).v, 0);
  EXPECT_EQ(absence.ended().v, 5000);
}

TEST(Absence, frequent_elections_leave_time_to_enforce_limits) {
  Absence absence;
  int enforcing_s = 0;
  for (std::int64_t now = 1000; now < 1023; ++now) {
    absence.elected(TimeS{now}, 0);
    enforcing_s += absence.unheard_until(TimeS{now}) ? 0 : 1;
  }
  EXPECT_EQ(enforcing_s, 6);
  absence.elected(TimeS{1022}, 30);
  EXPECT_EQ(absence.unheard_until(TimeS{1038}).v, 1022);
}

}  // namespace
}  // namespace flurm::ctld
