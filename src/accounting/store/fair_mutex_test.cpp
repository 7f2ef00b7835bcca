// store/fair_mutex_test.cpp
#include "store/fair_mutex.hpp"

#include <thread>
#include <vector>

#include "gtest/gtest.h"

namespace flurm::store {
namespace {

TEST(FairMutex, who_asks_again_comes_behind_those_who_wait) {
  FairMutex mutex;
  std::vector<unsigned> order;
  const auto take_turn = [&](unsigned who) {
    const std::lock_guard lock(mutex);
    order.push_back(who);
  };
  mutex.lock();
  std::vector<std::jthread> others;
  for (unsigned who = 1; who <= 4; ++who) {
    others.emplace_back(take_turn, who);
    while (mutex.takers() <= who) std::this_thread::yield();
  }
  mutex.unlock();
  take_turn(0);
  others.clear();
  EXPECT_EQ(order, (std::vector<unsigned>{1, 2, 3, 4, 0}));
}

}  // namespace
}  // namespace flurm::store
