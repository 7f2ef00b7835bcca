// leader/shared_order_test.cpp — no node gets an order of another time, or in another's protocol.
#include "leader/shared_order.hpp"

#include "base/types.hpp"
#include "gtest/gtest.h"

namespace flurm::ctld {
namespace {

TEST(SharedOrder, is_kept_for_each_version_until_the_time_is_another) {
  const TimeS first{100}, later{101};
  SharedOrder order;
  order.keep(first, 1, "old");
  EXPECT_EQ(order.find(first, 2), nullptr);
  order.keep(first, 2, "new");
  ASSERT_NE(order.find(first, 1), nullptr);
  EXPECT_EQ(*order.find(first, 1), "old");
  EXPECT_EQ(order.find(later, 1), nullptr);
  EXPECT_EQ(order.keep(later, 1, "later"), "later");
  EXPECT_EQ(order.find(later, 2), nullptr);
}

}  // namespace
}  // namespace flurm::ctld
