// leader/shared_order_test.cpp — no node gets an order of another time, or in another's protocol.
#include "leader/shared_order.hpp"

#include "base/types.hpp"
#include "gtest/gtest.h"

namespace flurm::ctld {
namespace {

TEST(SharedOrder, is_kept_for_each_version_until_the_time_is_another) {
  const TimeS first{100}, later{101};
  const io::SharedBytes old = io::share("old");
  SharedOrder order;
  order.keep(first, 1, old);
  EXPECT_EQ(order.find(first, 2), nullptr);
  order.keep(first, 2, io::share("new"));
  EXPECT_EQ(order.find(first, 1), old);
  EXPECT_EQ(order.find(later, 1), nullptr);
  order.keep(later, 1, io::share("later"));
  EXPECT_EQ(order.find(later, 2), nullptr);
}

}  // namespace
}  // namespace flurm::ctld
