// ctld/crash_loop_test.cpp — which crashes count as a loop.
#include "ctld/crash_loop.hpp"

#include <gtest/gtest.h>

namespace flurm::ctld {
namespace {

TEST(CrashLoop, needs_the_same_cause_twice) {
  const std::string first = "crashed time=1 activity=apply entry=7 job=0\nflurmctld(+0x1)\n";
  EXPECT_FALSE(diagnose_crashes(first).repeated);
  EXPECT_TRUE(diagnose_crashes(first + "restarted\n" + first).repeated);
  EXPECT_FALSE(diagnose_crashes(first + first + "restarted\n").last);
  EXPECT_FALSE(diagnose_crashes(first + "crashed activity=apply entry=8").repeated);
  EXPECT_FALSE(diagnose_crashes("crashed activity= job=1\ncrashed activity= job=1").repeated);
}

TEST(CrashLoop, rare_crashes_do_not_suspend_the_scheduler) {
  std::string four;
  for (int i = 0; i < 4; ++i) four += "crashed time=1000 activity=scheduler job=0\n";
  EXPECT_FALSE(diagnose_crashes(four).scheduler_unusable || diagnose_crashes(four).repeated);
  EXPECT_TRUE(diagnose_crashes(four + "crashed time=1600 activity=scheduler").scheduler_unusable);
  EXPECT_FALSE(diagnose_crashes(four + "crashed time=1601 activity=scheduler").scheduler_unusable);
}

}  // namespace
}  // namespace flurm::ctld
