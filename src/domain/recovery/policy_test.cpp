// recovery/policy_test.cpp — the growth of retries, and the detection of stalls.
#include "gtest/gtest.h"
#include "recovery/retry.hpp"
#include "recovery/stall.hpp"

namespace flurm::recovery {
namespace {

using model::Outcome;

std::string grown(model::JobRequest request, Outcome outcome, std::uint32_t time_limit = 10) {
  request.retry_memory_percent = request.retry_time_percent = 150;
  model::Job job;
  job.request = std::make_shared<const model::JobRequest>(std::move(request));
  job.time_limit = time_limit;
  const auto growth = growth_of(job, outcome);
  return growth ? growth->options : "error";
}

TEST(Growth, keeps_the_kind_of_request) {
  EXPECT_EQ(grown({.pn_min_memory = 101}, Outcome::memory), "--mem=152M");
  EXPECT_EQ(grown({.pn_min_memory = 100 | kMemoryPerCpu}, Outcome::memory), "--mem-per-cpu=150M");
  EXPECT_EQ(grown({.pn_min_memory = 0, .mem_per_tres = SharedText("gres/gpu:100")}, Outcome::memory),
            "--mem-per-gpu=150M");
  EXPECT_EQ(grown({.pn_min_memory = 0}, Outcome::memory), "error");
  EXPECT_EQ(grown({.pn_min_memory = 100}, Outcome::error), "");
}

TEST(Growth, of_time) {
  EXPECT_EQ(grown({}, Outcome::time, 1), "--time=2");
  EXPECT_EQ(grown({.time_limit = 100}, Outcome::time, 10), "--time=150");
  EXPECT_EQ(grown({}, Outcome::time, kNoVal32 - 2), fmt::format("--time={}", kNoVal32 - 1));
  EXPECT_EQ(grown({}, Outcome::time, kInfinite32), "error");
}

TEST(StallDetector, needs_equal_samples_for_the_whole_timeout) {
  StallDetector detector(10);
  EXPECT_FALSE(detector.add({1, 0, 0}));
  EXPECT_FALSE(detector.add({2, 9000, 9000}));
  EXPECT_FALSE(detector.add({2, 18'999, 18'999}));
  EXPECT_EQ(detector.next_ms(18'999), 19'000U);
  EXPECT_EQ(detector.add({2, 19'000, 19'000}), 10U);
}

TEST(StallDetector, the_timeout_runs_from_the_latest_output_of_a_step) {
  StallDetector detector(10);
  EXPECT_FALSE(detector.add({1, 1000, 1000}));
  detector.note_output(7000);
  detector.note_output(0);
  EXPECT_FALSE(detector.add({1, 16'999, 16'999}));
  EXPECT_EQ(detector.add({1, 17'000, 17'000}), 10U);
}

TEST(StallDetector, the_time_of_a_slow_read_does_not_count) {
  StallDetector detector(10);
  EXPECT_FALSE(detector.add({1, 0, 8000}));
  EXPECT_FALSE(detector.add({1, 12'000, 30'000}));
  detector.interrupt();
  EXPECT_FALSE(detector.add({1, 60'000, 60'000}));
}

}  // namespace
}  // namespace flurm::recovery
