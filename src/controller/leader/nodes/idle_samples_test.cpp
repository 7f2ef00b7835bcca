// leader/nodes/idle_samples_test.cpp — how samples of idle time reach the history.
#include "leader/nodes/idle_samples.hpp"

#include <gtest/gtest.h>

namespace flurm::ctld {
namespace {

struct IdleRecord : testing::Test {
  static constexpr std::int64_t kHourS = state::IdleHistory::kHourS;
  IdleSamples samples;
  state::IdleHistory history;
  TimeS now{1'800'000'000};  // a whole hour
  int commands = 0;

  static state::OccupiedTime with_idle(std::uint64_t cpus) {
    state::OccupiedTime counts{.capacity = {8, 0}};
    counts[state::Occupancy::allocated].cpu_s = 8 - cpus;
    counts[state::Occupancy::no_demand].cpu_s = cpus;
    return counts;
  }
  void run(std::int64_t seconds, std::uint64_t idle_cpus) {
    for (const TimeS end = now + seconds; now < end; now = now + 10)
      if (const auto due = samples.add(now, with_idle(idle_cpus))) {
        ++commands;
        history.add(*due, now);
      }
  }
  std::uint64_t idle_cpu_s(std::size_t hour) const {
    return history.hours().at(hour).time[state::Occupancy::no_demand].cpu_s;
  }
};

TEST_F(IdleRecord, a_quiet_cluster_logs_four_commands_an_hour_and_a_change_within_a_minute) {
  run(2 * kHourS, 8);
  EXPECT_EQ(commands, 8);
  EXPECT_EQ(idle_cpu_s(0), 8U * kHourS);
  run(70, 3);
  EXPECT_EQ(commands, 9);
  EXPECT_EQ(history.until(), now - 70);
  run(2 * kHourS, 3);
  EXPECT_EQ(idle_cpu_s(2), 3U * kHourS);
}

TEST_F(IdleRecord, a_stall_and_a_failover_are_left_unrecorded) {
  run(70, 8);
  now = now + 600;
  run(30, 4);
  EXPECT_EQ(history.hours().at(0).recorded_s, 70U);
  samples = {};  // the new leader lacks the last samples
  run(70, 4);
  EXPECT_EQ(history.hours().at(0).recorded_s, 130U);
  EXPECT_EQ(idle_cpu_s(0), (60U * 8) + (70U * 4));
}

TEST_F(IdleRecord, no_second_counts_twice_or_before_it_has_passed) {
  state::IdleSample sample;
  sample.add(now, now + 100, with_idle(1));
  history.add(sample, now + 90);
  EXPECT_EQ(idle_cpu_s(0), 90U);
  for (int i = 0; i < 2; ++i) history.add(sample, now + 200);
  EXPECT_EQ(idle_cpu_s(0), 100U);
}

TEST_F(IdleRecord, it_is_bounded_and_survives_a_wrong_clock) {
  const TimeS begin = now;
  state::IdleSample sample;
  for (int day = 0; day < 40; ++day, now = now + (24 * kHourS)) {
    sample.add(now, now + (24 * kHourS), with_idle(1));
    history.add(sample, now + (24 * kHourS));
  }
  EXPECT_EQ(std::ssize(history.hours()), state::IdleHistory::kHoursMax);
  EXPECT_EQ(history.since(), begin + (kHourS * 5 * 24));

  const TimeS right = std::exchange(now, now + (kHourS * 9000));
  run(70, 2);
  now = right;
  run(100, 3);
  EXPECT_EQ(history.until(), right + 60);
  EXPECT_EQ(std::ssize(history.hours()), state::IdleHistory::kHoursMax);
  EXPECT_EQ(history.hours().back().time[state::Occupancy::no_demand].cpu_s, 3U * 60);
}

}  // namespace
}  // namespace flurm::ctld
