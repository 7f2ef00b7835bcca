// noded/profile/samples_test.cpp — samples of tasks as InfluxDB takes them.
#include "noded/profile/samples.hpp"

#include <gtest/gtest.h>

#include "noded/profile/influx.hpp"

namespace flurm::noded {
namespace {

exec::StepState state_of(std::uint64_t cpu_us, std::uint64_t read_bytes) {
  exec::StepState state;
  state.key = {.job_id = 7, .step_id = kBatchStep};
  exec::TaskState& task = state.tasks.emplace_back();
  task.global_id = 3;
  task.pid = 100;
  task.usage.user_us = cpu_us;
  task.usage.rss_total_bytes = 10 << 20;
  task.usage.virtual_total_bytes = 20 << 20;
  task.usage.major_faults = 5;
  task.usage.read_bytes = read_bytes;
  task.usage.cpu_frequency = 2400;
  task.usage.gpu_memory.current = 7 << 20;
  task.usage.gpu_utilization.current = 60;
  return state;
}

std::string lines_of(TaskSamples& samples, const exec::StepState& state, TimeS now) {
  return influx_lines(state.key, "n1", samples.take(state, now));
}

bool has(const std::string& lines, const std::string& line) { return lines.find(line + "\n") != std::string::npos; }

TEST(TaskSamples, the_first_has_no_times) {
  TaskSamples samples;
  const std::string lines = lines_of(samples, state_of(1'000'000, 1 << 20), TimeS{1000});
  EXPECT_EQ(lines,
            "CPUFrequency,job=7,step=-5,task=3,host=n1 value=2400 1000\n"
            "CPUTime,job=7,step=-5,task=3,host=n1 value=0.00 1000\n"
            "CPUUtilization,job=7,step=-5,task=3,host=n1 value=0.00 1000\n"
            "GPUMemMB,job=7,step=-5,task=3,host=n1 value=7 1000\n"
            "GPUUtilization,job=7,step=-5,task=3,host=n1 value=60.00 1000\n"
            "RSS,job=7,step=-5,task=3,host=n1 value=10240 1000\n"
            "VMSize,job=7,step=-5,task=3,host=n1 value=20480 1000\n"
            "Pages,job=7,step=-5,task=3,host=n1 value=5 1000\n"
            "ReadMB,job=7,step=-5,task=3,host=n1 value=0.00 1000\n"
            "WriteMB,job=7,step=-5,task=3,host=n1 value=0.00 1000\n");
}

TEST(TaskSamples, later_ones_say_what_grew) {
  TaskSamples samples;
  lines_of(samples, state_of(1'000'000, 1 << 20), TimeS{1000});
  const std::string lines = lines_of(samples, state_of(4'000'000, 3 << 20), TimeS{1010});
  EXPECT_TRUE(has(lines, "CPUTime,job=7,step=-5,task=3,host=n1 value=3.00 1010"));
  EXPECT_TRUE(has(lines, "CPUUtilization,job=7,step=-5,task=3,host=n1 value=30.00 1010"));
  EXPECT_TRUE(has(lines, "ReadMB,job=7,step=-5,task=3,host=n1 value=2.00 1010"));
}

TEST(TaskSamples, a_task_without_a_process_yet_has_none_and_loses_nothing) {
  TaskSamples samples;
  exec::StepState starting = state_of(0, 0);
  starting.tasks[0].pid = 0;
  EXPECT_EQ(lines_of(samples, starting, TimeS{1000}), "");
  const std::string lines = lines_of(samples, state_of(3'000'000, 0), TimeS{1010});
  EXPECT_TRUE(has(lines, "CPUUtilization,job=7,step=-5,task=3,host=n1 value=30.00 1010"));
}

TEST(TaskSamples, a_task_that_ended_is_told_of_once_more) {
  TaskSamples samples;
  exec::StepState state = state_of(1'000'000, 0);
  lines_of(samples, state, TimeS{1000});
  state.tasks[0].exited = true;
  EXPECT_NE(lines_of(samples, state, TimeS{1001}), "");
  EXPECT_EQ(lines_of(samples, state, TimeS{1002}), "");
}

TEST(InfluxRequest, names_the_database) {
  const conf::InfluxConf conf{.host = "db",
                              .path = "/metrics",
                              .port = 8086,
                              .database = "slurm",
                              .retention_policy = "autogen",
                              .user = "writer",
                              .password = "secret",
                              .profile = conf::kProfileAll};
  const auto request = influx_request(conf, "a value=1 2\n");
  EXPECT_EQ(request.method + " " + request.target, "POST /metrics/write?db=slurm&rp=autogen&precision=s");
  EXPECT_EQ(request.content_type, "text/plain; charset=utf-8");
  EXPECT_EQ(request.body, "a value=1 2\n");
}

}  // namespace
}  // namespace flurm::noded
