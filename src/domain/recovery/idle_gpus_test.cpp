// recovery/idle_gpus_test.cpp — when idle GPUs bring a warning and an end, and the lines that configure the policies.
#include "recovery/idle_gpus.hpp"

#include "gtest/gtest.h"

namespace flurm::recovery {
namespace {

class IdleGpuPolicy : public testing::Test {
 protected:
  IdleGpuPolicy() {
    job_.state.base = model::JobBase::running;
    job_.start_time = TimeS{1000};
  }
  std::string judge(std::int64_t now, const std::vector<std::uint32_t>& idle_s) {
    const auto step = judge_idle_gpus(&rule_, job_, idle_s, TimeS{now});
    if (!step) return "";
    job_.recovery.emplace().idle_gpus = step->next;
    return step->ends_job ? "end" : step->next.since ? "warn" : "withdraw";
  }

  conf::IdleGpuRule rule_ = conf::parse_idle_gpus("mode=act warn=1 end=3").value();
  model::Job job_;
};

TEST_F(IdleGpuPolicy, idleness_before_the_job_or_its_suspension_does_not_count) {
  EXPECT_EQ(judge(1059, {9999}), "");
  job_.suspend_time = TimeS{2000};
  EXPECT_EQ(judge(2059, {9999}), "");
  EXPECT_EQ(judge(2060, {9999}), "warn");
}

TEST_F(IdleGpuPolicy, a_late_warning_still_gives_its_time) {
  EXPECT_EQ(judge(9000, {5000, 5000}), "warn");
  EXPECT_EQ(judge(9119, {5119, 5119}), "");
  EXPECT_EQ(judge(9120, {5120, 179}), "");
  EXPECT_EQ(judge(9121, {5121, 180}), "end");
}

TEST_F(IdleGpuPolicy, a_report_is_no_warning) {
  rule_.mode = conf::PolicyMode::report;
  EXPECT_EQ(judge(2000, {500}), "warn");
  EXPECT_EQ(judge(3000, {1500}), "");
  rule_.mode = conf::PolicyMode::act;
  EXPECT_EQ(judge(3001, {1501}), "withdraw");
  EXPECT_EQ(judge(3002, {1502}), "warn");
  EXPECT_EQ(job_.recovery->idle_gpus.gpu_seconds(TimeS{3002}), 1502U);
}

TEST(IdleGpuTimes, a_gpu_without_a_reading_is_busy) {
  std::vector<std::uint32_t> idle_s;
  const std::vector<std::uint32_t> of_node{10, 20};
  add_idle_times({.gres = {{.name = "gpu", .count = 2, .devices = {0b110}}}}, of_node, idle_s);
  add_idle_times({.gres = {{.name = "gpu", .count = 1}, {.name = "shard", .count = 1, .devices = {1}}}}, of_node,
                 idle_s);
  EXPECT_EQ(idle_s, (std::vector<std::uint32_t>{20, 0, 0}));
}

TEST(PolicyLines, mistakes_are_named) {
  EXPECT_EQ(conf::parse_bad_nodes("act").error().text, "unknown option 'act'; the options are mode, max");
  for (const char* line : {"max=101%", "max=1.5", "max=-1", "max=%", "max", "mode=on"})
    EXPECT_FALSE(conf::parse_bad_nodes(line)) << line;
  for (const char* line :
       {"mode=act", "program=check", "program=/c time=0", "program=/c period=59", "program=/c max=0"})
    EXPECT_FALSE(conf::parse_node_check(line)) << line;
  for (const char* line : {"end=30", "action=requeue", "warn=UNLIMITED", "gpus=some"})
    EXPECT_FALSE(conf::parse_idle_gpus(line)) << line;
  EXPECT_EQ(conf::parse_bad_nodes("max=5%")->max.of(3), 1U);
  EXPECT_EQ(conf::parse_bad_nodes("max=0%")->max.of(3), 0U);
}

}  // namespace
}  // namespace flurm::recovery
