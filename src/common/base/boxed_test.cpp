// base/boxed_test.cpp — it behaves as a value, not as a pointer.
#include "base/boxed.hpp"

#include <string>

#include "gtest/gtest.h"

namespace flurm {
namespace {

TEST(Boxed, a_copy_has_its_own_value) {
  Boxed<std::string> one;
  one.emplace() = "first";
  Boxed<std::string> copy = one, assigned;
  assigned = one;
  *one = "changed";
  EXPECT_EQ(*copy, "first");
  EXPECT_EQ(*assigned, "first");
  copy = Boxed<std::string>();
  assigned = copy;
  EXPECT_FALSE(assigned);
}

TEST(Boxed, compares_values) {
  Boxed<int> a, b;
  EXPECT_EQ(a, b);
  a = 1;
  EXPECT_NE(a, b);
  EXPECT_NE(b, a);
  b = std::optional(1);
  EXPECT_EQ(a, b);
  b = 2;
  EXPECT_NE(a, b);
  b = std::optional<int>();
  EXPECT_FALSE(b.has_value());
}

}  // namespace
}  // namespace flurm
