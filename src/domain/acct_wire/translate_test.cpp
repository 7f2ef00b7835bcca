// acct_wire/translate_test.cpp — what a change is called in the transaction log.
#include "acct_wire/translate.hpp"

#include "gtest/gtest.h"

namespace flurm::acct {
namespace {

TEST(InWords, only_what_an_association_is_given) {
  wire::AssocRec wish;
  EXPECT_EQ(in_words(wish), "");
  wish.shares_raw = 3;
  wish.max_jobs = 5;
  wish.grp_wall = kInfinite32;  // takes the limit away
  wish.grp_tres = "1=8,2=18446744073709551615";
  wish.qos_list = {{"+2", "-1"}};
  EXPECT_EQ(in_words(wish), "shares=3, grp_wall=NULL, max_jobs=5, grp_tres='1=8,2=-1', qos='+2,-1'");
}

TEST(InWords, only_what_a_qos_is_given) {
  wire::QosRec wish;
  wish.priority = 7;
  wish.usage_factor = 0.5;
  wish.preempt_list = {{"2"}};
  EXPECT_EQ(in_words(wish), "flags=0, preempt='2', priority=7, usage_factor=0.500000");
}

}  // namespace
}  // namespace flurm::acct
