// noded/monitor/usage_history_test.cpp — a long run fits a bounded history.
#include "noded/monitor/usage_history.hpp"

#include <gtest/gtest.h>

namespace flurm::noded {
namespace {

TEST(UsageHistory, merging_keeps_the_mean_of_cpus_and_the_peak_of_memory) {
  UsageHistory history;
  for (std::int64_t i = 1; i <= 10'000; ++i)
    history.add({.time = TimeS{i}, .cpus = i % 2 == 0 ? 4.0 : 0.0, .memory_bytes = i == 3 ? 900U : 100U});
  EXPECT_LE(history.samples().size(), UsageHistory::kSamplesMax);
  EXPECT_EQ(history.samples().front().time.v, 64);
  EXPECT_EQ(history.samples().front().memory_bytes, 900U);
  EXPECT_EQ(history.samples().back().time.v, 10'000);
  for (const wire::UsageSample& each : history.samples()) EXPECT_NEAR(each.cpus, 2, 1e-9);
}

}  // namespace
}  // namespace flurm::noded
