// conf/aliases_test.cpp — another name for a setting gives the same configuration. Other tests observe its effect.
#include "conf/other_conf.hpp"
#include "conf/plugin_files.hpp"
#include "conf/profile_conf.hpp"
#include "conf/slurm_conf.hpp"
#include "gtest/gtest.h"

namespace flurm::conf {
namespace {

Config slurm_conf_with(const std::string& line) {
  std::vector<Diagnostic> problems;
  return parse_slurm_conf("ClusterName=c\nSlurmctldHost=h\n" + line, "slurm.conf", {}, problems).value();
}

TEST(Aliases, debug_flags) {
  const std::pair<std::string, std::string> names[] = {
      {"Elasticsearch", "JobComp"}, {"JAG", "JobAccountGather"}, {"JobContainer", "Namespace"},
      {"Net", "Network"},           {"NetRaw", "NetworkRaw"},    {"PowerSave", "Power"},
      {"Triggers", "Trigger"},      {"WorkQ", "ConMgr"},         {"WorkQueue", "ConMgr"}};
  for (const auto& [alias, name] : names)
    EXPECT_EQ(slurm_conf_with("DebugFlags=" + alias).debug_flags, slurm_conf_with("DebugFlags=" + name).debug_flags)
        << alias;
}

TEST(Aliases, numbers_for_enforcement) {
  for (const auto& [alias, name] : {std::pair<std::string, std::string>{"1", "associations"}, {"2", "limits"}})
    EXPECT_EQ(slurm_conf_with("AccountingStorageEnforce=" + alias).accounting_storage_enforce,
              slurm_conf_with("AccountingStorageEnforce=" + name).accounting_storage_enforce);
}

TEST(Aliases, any_node_state) {
  EXPECT_EQ(slurm_conf_with("HealthCheckNodeState=IDLE,ANY,CYCLE").health_check_node_state,
            slurm_conf_with("HealthCheckNodeState=CYCLE").health_check_node_state);
}

TEST(Aliases, interconnect) {
  const Config config = slurm_conf_with(
      "AcctGatherProfileType=acct_gather_profile/hdf5\nAcctGatherInfinibandType=acct_gather_infiniband/ofed");
  EXPECT_EQ(config.acct_gather_interconnect_type, "acct_gather_interconnect/ofed");
  std::vector<Diagnostic> problems;
  for (const char* line : {"ProfileHDF5Dir=/p\nInterconnectOFEDPort=2", "ProfileHDF5Dir=/p\nInfinibandOFEDPort=2"})
    EXPECT_EQ(parse_profile_conf(config, line, "acct_gather.conf", {}, problems).value().ofed_port, 2U) << line;
}

TEST(Aliases, cpus_of_a_node) {
  EXPECT_EQ(slurm_conf_with("NodeName=n1 Procs=6").nodes.at(0).cpus,
            slurm_conf_with("NodeName=n1 CPUs=6").nodes.at(0).cpus);
}

TEST(Aliases, private_burst_buffers) {
  std::vector<Diagnostic> problems;
  const auto flags = [&](const char* line) {
    return parse_burst_buffer_conf(line, "burst_buffer.conf", {}, problems).flags;
  };
  EXPECT_EQ(flags("PrivateData=yes"), flags("Flags=PrivateData"));
}

TEST(Aliases, keys_of_gres_conf) {
  std::vector<Diagnostic> problems;
  const auto read = [&](const char* line) { return parse_gres_conf(line, "gres.conf", {}, problems).value(); };
  EXPECT_EQ(read("Name=gpu Files=/dev/g0 CPUs=0-1 Link=-1,0"), read("Name=gpu File=/dev/g0 Cores=0-1 Links=-1,0"));
}

}  // namespace
}  // namespace flurm::conf
