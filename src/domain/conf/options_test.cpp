// conf/options_test.cpp — options within one key: which values count.
#include "conf/options.hpp"

#include <gtest/gtest.h>

namespace flurm::conf {
namespace {

TEST(Options, a_text_sets_members_and_is_kept) {
  OptionList<SchedulerOptions> options;
  options = "Enable_User_Top,defer,max_switch_wait=060";
  EXPECT_TRUE(options.enable_user_top);
  EXPECT_FALSE(options.permit_job_expansion);
  EXPECT_EQ(options.max_switch_wait, 60U);
  EXPECT_EQ(options.text(), "Enable_User_Top,defer,max_switch_wait=060");
  EXPECT_TRUE(options.wrong().empty());
  options = "permit_job_expansion";
  EXPECT_FALSE(options.enable_user_top);
  EXPECT_TRUE(options.permit_job_expansion);
  EXPECT_EQ(options.max_switch_wait, 300U);
}

TEST(Options, a_path_alone_is_the_socket_of_munge) {
  EXPECT_EQ(OptionList<AuthOptions>("/run/other/socket").socket, "/run/other/socket");
  EXPECT_EQ(OptionList<AuthOptions>("use_client_ids").socket, "");
}

TEST(Options, a_number_that_is_none_leaves_the_default) {
  const OptionList<AuthOptions> auth("cred_expire=4,socket=/run/munge");
  EXPECT_EQ(auth.cred_expire, 120U);
  EXPECT_EQ(auth.socket, "/run/munge");
  ASSERT_EQ(auth.wrong().size(), 1U);
  EXPECT_TRUE(auth.wrong()[0].why.starts_with("cannot be '4'"));
  const OptionList<SchedulerOptions> scheduler("max_script_size=4M");
  EXPECT_EQ(scheduler.max_script_size, 4U << 20);
  ASSERT_EQ(scheduler.wrong().size(), 1U);
  EXPECT_NE(scheduler.wrong()[0].why, "");
}

TEST(Options, a_value_is_read_whole_or_is_wrong) {
  for (const char* text : {"max_array_tasks=1k", "enable_user_top=no", "bf_min_age_reserve=4:00:00", "requeue_delay=5m",
                           "bf_max_job_user=10;bf_licenses", "max_array_tasks", "max_array_tasks=1,max_array_tasks=2"})
    EXPECT_EQ(OptionList<SchedulerOptions>(text).wrong().size(), 1U) << text;
  EXPECT_FALSE(OptionList<SchedulerOptions>("enable_user_top=no").enable_user_top);
}

TEST(Options, names_of_groups_are_none_of_mcs) {
  const OptionList<McsOptions> options("enforced,select:privatedata|noselect");
  EXPECT_TRUE(options.enforced && options.select);
  EXPECT_FALSE(options.private_data || options.no_select);
}

}  // namespace
}  // namespace flurm::conf
