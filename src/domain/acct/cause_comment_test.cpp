// acct/cause_comment_test.cpp — the cause of an end in the SystemComment of a job.
#include "acct/cause_comment.hpp"

#include <gtest/gtest.h>

namespace flurm::acct {
namespace {

TEST(CauseComment, follows_the_comment_of_the_job) {
  EXPECT_EQ(with_cause("", "oom", "Retry 1 of 3."), "cause=oom: Retry 1 of 3.");
  EXPECT_EQ(with_cause("held", "stall", ""), "held; cause=stall");
}

TEST(CauseComment, keeps_what_an_operator_has_stored) {
  EXPECT_EQ(merged_comment("", "cause=oom"), "cause=oom");
  EXPECT_EQ(merged_comment("ticket 7", "cause=oom"), "ticket 7; cause=oom");
  EXPECT_EQ(merged_comment("ticket 7; cause=oom", "cause=oom"), "ticket 7; cause=oom") << "reported twice";
  EXPECT_EQ(merged_comment("cause=error", "cause=oom"), "cause=oom") << "the step was reported late";
  EXPECT_EQ(merged_comment("ticket 7", ""), "ticket 7");
  EXPECT_EQ(merged_comment("ticket 7", "stage-in failed"), "stage-in failed") << "as in Slurm";
}

}  // namespace
}  // namespace flurm::acct
