// conf/plugin_files_test.cpp — helpers.conf, burst_buffer.conf and PowerAction lines: what is read, and what is said.
#include <gtest/gtest.h>

#include "conf/power.hpp"
#include "conf/slurm_conf.hpp"

namespace flurm::conf {
namespace {

struct PluginFiles : testing::Test {
  Config config;

  /// What is said of slurm.conf with these lines, when any file beside it has the text `beside`.
  std::string read(const std::string& lines, const std::string& beside = "") {
    std::vector<Diagnostic> problems;
    const auto include = [&](const std::string&) -> Result<std::string> { return beside; };
    config =
        parse_slurm_conf("ClusterName=c\nSlurmctldHost=h\nNodeName=n\n" + lines, "/etc/slurm.conf", include, problems)
            .value_or(Config());
    std::string said;
    for (const Diagnostic& each : problems) said += to_string(each) + "\n";
    return said;
  }
};

TEST_F(PluginFiles, helpers) {
  const std::string on = "NodeFeaturesPlugins=node_features/helpers\n";
  EXPECT_EQ(read(on, "NodeName=n[1-2] Feature=mig=on,mig=off Helper=/m Flags=rebootless\nExecTime=3\n"), "");
  EXPECT_EQ(config.helpers.features.at(1), (HelpersConf::Feature{"mig=off", "/m", "n[1-2]", true}));
  EXPECT_EQ(config.helpers.exec_time, 3U);
  EXPECT_TRUE(read(on, "Feature=a Helper=/h\n").contains("need a RebootProgram"));
  EXPECT_TRUE(read("NodeFeaturesPlugins=knl_generic\n").contains("knl_generic is not implemented"));
  for (const char* line : {"Feature=1a", "Feature=a Helper=h", "NodeName=n", "Feature=a Flags=x", "BootTime=soon",
                           "Feature=a Helper=/1\nFeature=a Helper=/2"})
    EXPECT_TRUE(read(on, line).contains("/etc/helpers.conf:")) << line;
}

TEST_F(PluginFiles, burst_buffers) {
  const std::string on = "BurstBufferType=burst_buffer/lua\n";
  EXPECT_EQ(read(on, "DenyUsers=a:b\nFlags=TeardownFailure\nStageInTimeout=99999999\nDirective=BB\n"), "");
  EXPECT_EQ(config.burst_buffer.deny_users, "a,b");
  EXPECT_EQ(config.burst_buffer.flags, BurstBufferConf::kTeardownFailure);
  EXPECT_EQ(config.burst_buffer.stage_in_timeout, 2073600U);
  EXPECT_TRUE(read(on, "AllowUsers=a\nDenyUsers=b\n").contains("burst_buffer.conf:2: error"));
  EXPECT_TRUE(read("BurstBufferType=burst_buffer/datawarp\n").contains("datawarp is not implemented"));
}

TEST_F(PluginFiles, power_actions) {
  const std::string off =
      "PowerAction=off Location=SlurmD Program=\"/sbin/halt -p\"\nSuspendTime=9\nSuspendProgram=OFF\n";
  EXPECT_EQ(read(off + "ResumeProgram=/on\nRebootProgram=/again\n"), "");
  EXPECT_TRUE(saves_power(config));
  EXPECT_EQ(power_action_of(config, config.suspend_program), (PowerAction{"off", true, {"/sbin/halt", "-p"}}));
  EXPECT_EQ(reboot_action(config), (PowerAction{"", true, {"/again"}}));
  EXPECT_FALSE(reboot_action(config, "/bin/sh")) << "a request cannot name a program";
  EXPECT_EQ(read("RebootProgram=/again\nSlurmctldParameters=reboot_from_controller\n"), "");
  EXPECT_FALSE(reboot_action(config)->on_node);
  EXPECT_TRUE(read(off + "ResumeProgram=off\n").contains("needs Location=slurmctld"));
  EXPECT_FALSE(saves_power(config));
  EXPECT_TRUE(read("PowerAction=a Program=/a\n").contains("a needs Location="));
  EXPECT_TRUE(read("PowerAction=a Location=slurmd\n").contains("a needs Program="));
}

}  // namespace
}  // namespace flurm::conf
