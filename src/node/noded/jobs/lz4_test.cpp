// noded/jobs/lz4_test.cpp — blocks made by hand and by lz4 1.9, whole and damaged.
#include "noded/jobs/lz4.hpp"

#include "gtest/gtest.h"

namespace flurm::noded {
namespace {

using namespace std::string_literals;

TEST(Lz4, the_farthest_match_goes_on_over_many_pieces) {
  std::string period(65535, ' '), expected;
  for (std::size_t i = 0; i < period.size(); ++i) period[i] = static_cast<char>(i * i % 251);
  const auto rest_of = [](std::size_t length) { return std::string(length / 255, '\xff') + static_cast<char>(length % 255); };
  const std::string block =
      "\xff" + rest_of(period.size() - 15) + period + "\xff\xff" + rest_of(49 * period.size() - 19) + "\x50hello";
  for (int i = 0; i < 50; ++i) expected += period;
  expected += "hello";
  EXPECT_TRUE(lz4_unpack(block, expected.size()) == expected);
}

TEST(Lz4, literals_and_matches) {
  EXPECT_EQ(lz4_unpack("\x50hello"s, 5).value_or("?"), "hello");
  // The format requires five final literals, and twelve bytes from the start of the last match.
  EXPECT_EQ(lz4_unpack("\x31xyz\x03\x00\x70the end"s, 15).value_or("?"), "xyzxyzxythe end");
  EXPECT_EQ(lz4_unpack("\x1fx\x01\x00\x01\x50hello"s, 26).value_or("?"), std::string(21, 'x') + "hello") << "a run";
  std::string literals(300, 'q');
  EXPECT_EQ(lz4_unpack("\xf0\xff\x1e"s + literals, 300).value_or("?"), literals);
  EXPECT_EQ(lz4_unpack(""s, 0).value_or("?"), "");
}

TEST(Lz4, damage_is_refused) {
  for (const std::string& block : {"\x50hell"s,
                                   "\x31"
                                   "abc\x04\x00\x50"
                                   "xyzzy"s,
                                   "\x31"
                                   "abc\x00\x00\x50"
                                   "xyzzy"s,
                                   "\x31"
                                   "abc\x03"s,
                                   "\xf0\xff"s,
                                   "\x1f"
                                   "a\x01\x00\xff\xff\xff\xff"s,
                                   "\x50hello"s}) {
    EXPECT_FALSE(lz4_unpack(block, 13)) << testing::PrintToString(block);
  }
}

TEST(Lz4, the_declared_size_is_bounded) {
  EXPECT_TRUE(
      lz4_unpack(std::string(4 << 20, '\xff'), kLz4BytesMax + 1).error().text.contains("smaller sbcast --size"));
}

TEST(Lz4, any_bytes_are_survived) {
  std::uint32_t random = 1;
  for (int round = 0; round < 20'000; ++round) {
    std::string block;
    for (int i = 0; i < 40; ++i) block.push_back(static_cast<char>((random = random * 1664525 + 1013904223) >> 24));
    (void)lz4_unpack(block, random >> 20);
  }
}

}  // namespace
}  // namespace flurm::noded
