// simulator/statistics_test.cpp — figures that can be checked by hand.
#include "simulator/statistics.hpp"
#include "gtest/gtest.h"

namespace flurm::simulator {
namespace {

constexpr TimeS kBegin{1'000'000};

/// Each job runs for 100 s on one of two CPUs. A negative wait stands for a rejection.
Outcome with_waits(const std::vector<std::int64_t>& waits) {
  Outcome outcome{.cpus = 2};
  for (const std::int64_t wait : waits) {
    const TimeS start = kBegin + wait;
    if (wait >= 0) outcome.occupancy.push_back({outcome.jobs.size(), start, start + 100, 1, 0});
    outcome.jobs.push_back({.fate = wait < 0 ? Fate::rejected : Fate::completed,
                            .start = start,
                            .end = start + 100,
                            .run_s = 100,
                            .wait_s = wait});
  }
  return outcome;
}

std::vector<workload::Job> three_jobs() {
  return std::vector(3,
                     workload::Job{.submit = kBegin, .eligible = kBegin, .recorded_start = kBegin + 100, .run_s = 100});
}

TEST(Statistics, OfOneScenario) {
  const Statistics result = summarize(three_jobs(), std::vector{with_waits({0, 200, 400})});
  EXPECT_EQ(result.end - result.begin, 500);
  EXPECT_DOUBLE_EQ(result.all.waits[0].mean_s, 200);
  EXPECT_DOUBLE_EQ(result.all.waits[0].slowdown, 3);
  EXPECT_NEAR(result.all.utilization[0], 0.3, 1e-9);
  EXPECT_NEAR(mean(result.totals[0].pending), 1.2, 1e-9);
  EXPECT_DOUBLE_EQ(result.fidelity.mean_error_s, 500.0 / 3);
}

TEST(Statistics, RejectingAJobIsNoImprovement) {
  const Group all = summarize(three_jobs(), std::vector{with_waits({0, 200, 9000}), with_waits({200, 0, -1})}).all;
  EXPECT_DOUBLE_EQ(all.total_change_s(), 0);
  EXPECT_EQ(all.earlier, 1U);
  EXPECT_EQ(all.later, 1U);
  EXPECT_EQ(all.not_run[1], 1U);
}

TEST(Statistics, WarmUpJobsOnlyCountForUtilization) {
  auto jobs = three_jobs();
  jobs[0].is_measured = false;
  const Group all = summarize(jobs, std::vector{with_waits({0, 200, 400})}).all;
  EXPECT_DOUBLE_EQ(all.waits[0].mean_s, 300);
  EXPECT_NEAR(all.utilization[0], 0.3, 1e-9);
}

}  // namespace

}  // namespace flurm::simulator
