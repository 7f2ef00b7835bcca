// sched/types/job_index_test.cpp — the index gives what a plain map gives, and keeps nothing of jobs that are gone.
#include "sched/types/job_index.hpp"

#include <map>
#include <random>

#include "gtest/gtest.h"

namespace flurm::sched {
namespace {

TEST(JobIndex, gives_what_a_map_gives) {
  std::mt19937 random(24);
  JobIndex index;
  std::map<std::uint32_t, std::uint32_t> map;
  for (std::uint32_t turn = 0; turn < 20'000; ++turn) {
    const auto near = static_cast<std::uint32_t>(random() % 100);
    const JobId job{random() % 2 == 0 ? near : kInfinite32 - near};
    if (random() % 5 == 0) {
      index.set(job, turn);
      map[job.v] = turn;
      continue;
    }
    const auto known = map.extract(job.v);
    ASSERT_EQ(index.take(job), known ? std::optional(known.mapped()) : std::nullopt) << turn;
  }
  ASSERT_FALSE(map.empty());
  for (const auto& [id, number] : map) EXPECT_EQ(index.take(JobId{id}), number);
  EXPECT_TRUE(index.empty());
}

}  // namespace
}  // namespace flurm::sched
