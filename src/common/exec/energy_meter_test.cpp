// exec/energy_meter_test.cpp — energy by the counters of a machine that is a folder.
#include "exec/energy_meter.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "exec/fd.hpp"

namespace flurm::exec {
namespace {

class EnergyMeterTest : public testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/flurm_energy_XXXXXX";
    ASSERT_NE(mkdtemp(name), nullptr);
    sys_ = name;
  }
  void TearDown() override { std::filesystem::remove_all(sys_); }

  void write(const std::string& file, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(sys_ + file).parent_path());
    ASSERT_TRUE(replace_file(sys_ + file, text, 0644));
  }
  void zone(const std::string& name, const std::string& what, std::uint64_t energy_uj) {
    const std::string folder = "/class/powercap/" + name;
    write(folder + "/name", what + "\n");
    write(folder + "/max_energy_range_uj", "100000000\n");
    write(folder + "/energy_uj", std::to_string(energy_uj) + "\n");
  }

  std::string sys_;
};

TEST_F(EnergyMeterTest, packages_and_their_memory) {
  zone("intel-rapl:0", "package-0", 10'000'000);
  zone("intel-rapl:0:0", "core", 5'000'000);
  zone("intel-rapl:0:1", "dram", 1'000'000);
  zone("intel-rapl:1", "package-1", 20'000'000);
  zone("intel-rapl:2", "psys", 90'000'000);
  zone("intel-rapl-mmio:0", "package-0", 10'000'000);
  EnergyMeter meter("acct_gather_energy/rapl", 5000, sys_);
  EXPECT_EQ(meter.trouble(), "");
  EXPECT_EQ(meter.use(), (EnergyUse{.base_joules = 31}));
  zone("intel-rapl:0", "package-0", 15'000'000);
  zone("intel-rapl:0:0", "core", 9'000'000);
  zone("intel-rapl:0:1", "dram", 3'500'000);
  zone("intel-rapl:1", "package-1", 22'500'000);
  EXPECT_EQ(meter.read(7000), (EnergyUse{.joules = 10, .base_joules = 31, .watts = 5, .mean_watts = 5}));
}

TEST_F(EnergyMeterTest, counter_that_began_again) {
  zone("intel-rapl:0", "package-0", 99'000'000);
  EnergyMeter meter("rapl", 0, sys_);
  zone("intel-rapl:0", "package-0", 3'000'000);
  EXPECT_EQ(meter.read(2000).joules, 4u);
  zone("intel-rapl:0", "package-0", 2'000'000);
  EXPECT_EQ(meter.read(4000).joules, 103u) << "and once more";
}

TEST_F(EnergyMeterTest, readings_close_together_keep_the_power) {
  zone("intel-rapl:0", "package-0", 0);
  EnergyMeter meter("rapl", 0, sys_);
  zone("intel-rapl:0", "package-0", 20'000'000);
  EXPECT_EQ(meter.read(2000).watts, 10u);
  zone("intel-rapl:0", "package-0", 21'000'000);
  EXPECT_EQ(meter.read(2001).watts, 10u);
  zone("intel-rapl:0", "package-0", 50'000'000);
  EXPECT_EQ(meter.read(4000).watts, 15u);
}

TEST_F(EnergyMeterTest, cray_says_its_power_itself) {
  write("/cray/pm_counters/energy", "70000 J 1600000000 us\n");
  write("/cray/pm_counters/power", "321 W 1600000000 us\n");
  EnergyMeter meter("acct_gather_energy/pm_counters", 0, sys_);
  EXPECT_EQ(meter.use(), (EnergyUse{.base_joules = 70000, .watts = 321}));
  write("/cray/pm_counters/energy", "70100 J 1600000001 us\n");
  write("/cray/pm_counters/power", "55 W 1600000001 us\n");
  EXPECT_EQ(meter.read(10'000), (EnergyUse{.joules = 100, .base_joules = 70000, .watts = 55, .mean_watts = 10}));
}

TEST_F(EnergyMeterTest, what_cannot_be_measured_is_said) {
  EnergyMeter none("acct_gather_energy/none", 0, sys_);
  EXPECT_EQ(none.trouble(), "");
  EXPECT_EQ(none.read(1000), EnergyUse{});
  EnergyMeter blind("acct_gather_energy/rapl", 0, sys_);
  EXPECT_EQ(blind.trouble(), "the counters of rapl cannot be read");
  EXPECT_EQ(blind.read(1000).joules, kNoVal64);
  EXPECT_EQ(blind.use().watts, kNoVal32);
  zone("intel-rapl:0", "package-0", 0);
  EnergyMeter half("acct_gather_energy/rapl,acct_gather_energy/xcc", 0, sys_);
  EXPECT_EQ(half.trouble(), "xcc is not implemented");
  EXPECT_EQ(half.read(1000).joules, 0u);
}

}  // namespace
}  // namespace flurm::exec
