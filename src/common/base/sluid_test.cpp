// base/sluid_test.cpp — SLUIDs as numbers, as text, and one after the other.
#include "base/sluid.hpp"

#include "gtest/gtest.h"

namespace flurm {
namespace {

TEST(Sluid, text_has_five_bits_a_digit_and_sorts_as_the_numbers_do) {
  EXPECT_EQ(sluid_text(1), "s0000000000001");
  EXPECT_EQ(sluid_text(32 * 31 + 10), "s00000000000ZA");
  EXPECT_EQ(sluid_text(~0ull), "sFZZZZZZZZZZZZ");
  EXPECT_LT(sluid_text(0x0123456789abcdef), sluid_text(0x0123456789abcdf0));
}

TEST(Sluid, text_is_read_back_in_either_case) {
  for (const std::uint64_t sluid : {1ull, 0x0123456789abcdefull, ~0ull})
    EXPECT_EQ(parse_sluid(sluid_text(sluid)), sluid);
  EXPECT_EQ(parse_sluid("S00000000000za"), parse_sluid("s00000000000ZA"));
  EXPECT_EQ(parse_sluid("soooooooooooil"), parse_sluid("s0000000000011"));
  for (const char* none : {"", "s", "123", "s000000000001", "s00000000000001", "x0000000000001", "s000000000000U"})
    EXPECT_EQ(parse_sluid(none), 0u) << none;
}

TEST(Sluid, each_is_greater_than_the_last_of_the_cluster) {
  const TimeS now{1'700'000'000};
  const std::uint64_t first = next_sluid(0, "test", now), second = next_sluid(first, "test", now);
  EXPECT_EQ(first >> 10 & 0x3ffffffffff, 1'700'000'000'000u);
  EXPECT_GE(first >> 52, 2u);
  EXPECT_EQ(second, first + 1);
  EXPECT_GT(next_sluid(second, "test", now + 1), second);
  EXPECT_EQ(next_sluid(second, "test", now - 5), second + 1) << "a clock that was set back";
  EXPECT_NE(first >> 52, next_sluid(0, "other", now) >> 52);
}

}  // namespace
}  // namespace flurm
