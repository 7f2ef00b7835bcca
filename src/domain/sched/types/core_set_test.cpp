// sched/types/core_set_test.cpp — a set keeps its cores through copies and moves, on small nodes and on large ones.
#include "sched/types/core_set.hpp"

#include <vector>

#include "gtest/gtest.h"

namespace flurm::sched {
namespace {

TEST(CoreSet, keeps_its_cores_whatever_their_number) {
  for (std::size_t words = 1; words <= 5; ++words) {
    const std::size_t last = 64 * words - 1;
    CoreSet cores(words);
    EXPECT_EQ(count(cores), 0u);
    set(cores, 0);
    set(cores, last);
    CoreSet copy(6 - words);
    copy = cores;
    EXPECT_EQ(copy, cores);
    clear(cores, 0);
    EXPECT_NE(copy, cores);
    const CoreSet moved(std::move(copy));
    EXPECT_EQ(moved.size(), words);
    EXPECT_EQ(count(moved), 2u);
    EXPECT_TRUE(has(moved, 0) && has(moved, last));
    EXPECT_EQ(CoreSet(std::vector<Word>(moved.begin(), moved.end())), moved);
  }
}

}  // namespace
}  // namespace flurm::sched
