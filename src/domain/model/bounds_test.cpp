// model/bounds_test.cpp — what is within the bounds stays as it is.
#include "model/bounds.hpp"

#include <vector>

#include "gtest/gtest.h"

namespace flurm::model {
namespace {

TEST(Bounds, a_command_may_be_as_long_as_the_kernel_takes) {
  const std::vector<std::string> three_mib(3072, std::string(1024 - 9, 'x'));
  EXPECT_TRUE(check_command(three_mib, three_mib, {}));
  std::vector<std::string> more = three_mib;
  more.back() += 'x';
  EXPECT_EQ(check_command(more, three_mib, {}).error().text,
            "too many bytes of arguments and environment variables: 6291457 (limit 6291456)");
}

TEST(Bounds, variables_for_prologs_are_few) {
  EXPECT_TRUE(check_command({}, {}, std::vector<std::string>(1024, "A=1")));
  EXPECT_FALSE(check_command({}, {}, std::vector<std::string>(1025, "A=1")));
  EXPECT_FALSE(check_command({}, {}, std::vector<std::string>(9, std::string(120'000, 'x'))));
}

TEST(Bounds, a_text_is_cut_only_for_many_records_and_between_characters) {
  std::string text;
  for (int i = 0; i < 5000; ++i) text += "ä";
  EXPECT_EQ(cut_to_share(text, 800), text);
  EXPECT_EQ(cut_to_share(text, 1'000'000), text.substr(0, 1020) + "...");
}

TEST(Bounds, a_host_list_keeps_its_form_unless_it_is_long) {
  EXPECT_EQ(short_host_list("n2,n1,n2,n2", 1000, 2), "n2,n1,n2,n2");
  std::string repeated = "n[2";
  for (int i = 0; i < 1000; ++i) repeated += ",1";
  EXPECT_EQ(short_host_list(repeated + "]", 1, 2), "n[1-2]");
  EXPECT_EQ(short_host_list(repeated, 1, 2), repeated);
  std::string one_by_one = "n0";
  for (int i = 1; i < 1000; ++i) one_by_one += ",n" + std::to_string(i);
  EXPECT_EQ(short_host_list(one_by_one, 1000, 1000), one_by_one);
  EXPECT_EQ(short_host_list(one_by_one, 10'000, 1000), "n[0-999]");
}

}  // namespace
}  // namespace flurm::model
