// devices/monitor_test.cpp — energy from counters and from power.
#include <gtest/gtest.h>

#include "devices/tasks.hpp"

namespace flurm::devices {
namespace {

class EnergySum : public testing::Test {
 protected:
  std::uint64_t joules(std::uint64_t at_s, std::uint64_t watts, std::uint64_t counter_j = 0) {
    exec::DeviceReadings now{
        .taken_ms = at_s * 1000,
        .expires_ms = (at_s + 40) * 1000,
        .devices = {{.name = "gpu", .has_energy = true, .counter_mj = counter_j * 1000, .power_mw = watts * 1000}}};
    add_energy(now, last_);
    last_ = now;
    return now.devices.front().energy_mj / 1000;
  }

  exec::DeviceReadings last_;
};

TEST_F(EnergySum, integrates_power) {
  EXPECT_EQ(joules(100, 200), 0U);
  EXPECT_EQ(joules(130, 400), 9000U);
  EXPECT_EQ(joules(5000, 400), 9000U) << "after a long gap";
  EXPECT_EQ(joules(20, 400), 9000U) << "after a reboot";
}

TEST_F(EnergySum, prefers_the_counter_unless_it_was_reset) {
  EXPECT_EQ(joules(100, 50, 7000), 0U);
  EXPECT_EQ(joules(5000, 50, 7300), 300U);
  EXPECT_EQ(joules(5002, 50, 10), 400U);
}

TEST_F(EnergySum, keeps_the_sum_of_a_missing_device) {
  joules(100, 10);
  joules(101, 10);
  exec::DeviceReadings without{.taken_ms = 102'000};
  add_energy(without, last_);
  last_ = without;
  EXPECT_EQ(joules(103, 10), 10U);
}

}  // namespace
}  // namespace flurm::devices
