// noded/context/confinement_test.cpp — the limits that follow from cgroup.conf, on a node larger than test hosts are.
#include "noded/context/confinement.hpp"

#include "gtest/gtest.h"
#include "noded/context/node_context.hpp"
#include "noded/context/systemd_scope.hpp"

namespace flurm::noded {
namespace {

/// "RAM soft swap" in MiB, on a node of 1000 MiB.
std::string limits_in_mib(const std::string& text, std::uint64_t allocated_mib) {
  std::vector<conf::Diagnostic> problems;
  const auto limits = memory_limits(*conf::parse_cgroup_conf(text, "cgroup.conf", {}, problems), allocated_mib, 1000);
  return fmt::format("{} {} {}", limits.memory_bytes >> 20, limits.soft_bytes >> 20,
                     limits.swap_bytes == kNoVal64 ? "any" : std::to_string(limits.swap_bytes >> 20));
}

TEST(Confinement, memory_limits_follow_the_manual) {
  const std::string ram = "ConstrainRAMSpace=yes\n", swap = "ConstrainSwapSpace=yes\n";
  EXPECT_EQ(limits_in_mib(ram, 100), "100 100 any");
  EXPECT_EQ(limits_in_mib(ram + swap, 1), "30 30 0");
  EXPECT_EQ(limits_in_mib(ram + "AllowedRAMSpace=150", 100), "150 100 any");
  EXPECT_EQ(limits_in_mib(ram + "AllowedRAMSpace=50", 100), "50 50 any");
  EXPECT_EQ(limits_in_mib(ram + "AllowedRAMSpace=150", 900), "1000 900 any");
  EXPECT_EQ(limits_in_mib(ram + "AllowedRAMSpace=50\nMaxRAMPercent=90", 0), "900 900 any");
  EXPECT_EQ(limits_in_mib(ram + swap + "AllowedSwapSpace=25", 200), "200 200 50");
  EXPECT_EQ(limits_in_mib(ram + swap + "AllowedSwapSpace=100\nMaxSwapPercent=10", 800), "800 800 300");
  EXPECT_EQ(limits_in_mib(swap + "AllowedRAMSpace=50\nAllowedSwapSpace=25", 200), "250 200 0");
}

/// The second of two nodes with four cores of two threads. The kernel numbers a core's threads n and n + 4.
struct ConfinedNode : testing::Test {
  ConfinedNode() {
    setup.facts.node_name = "n2";
    setup.hardware = {.cpus = 8, .sockets = 2, .cores_per_socket = 2, .threads_per_core = 2};
    setup.cpus.system_number = {0, 4, 1, 5, 2, 6, 3, 7};
    setup.config.proctrack_type = "proctrack/linuxproc";
    setup.config.task_plugin = "task/affinity,task/cgroup";
    setup.settings.cgroup.constrain_cores = setup.settings.cgroup.constrain_ram = true;
    setup.settings.real_memory_mib = 1000;
    cred.job_hostlist = "n[1-2]";
    cred.job_core_spec = kNoVal16;
    cred.sockets_per_node = cred.cores_per_socket = {2};
    cred.sock_core_rep_count = cred.job_mem_alloc_rep_count = {2};
    cred.job_mem_alloc = {300};
    cred.job_core_bitmap = cred.step_core_bitmap = wire::Bits(8);
    for (const unsigned core : {0, 5, 7}) cred.job_core_bitmap.set(core);
    cred.step_core_bitmap.set(7);
  }

  exec::StepLaunch confined(std::uint32_t step_id, const Result<CgroupTree>& tree = CgroupTree{}) const {
    exec::StepLaunch plan{.key = {.job_id = 9, .step_id = step_id}, .memory_mib = 100};
    confine(plan, cred, false, setup, tree);
    return plan;
  }

  NodeSetup setup;
  wire::Cred cred;
};

TEST_F(ConfinedNode, a_step_gets_its_part_of_the_job) {
  const exec::StepCgroup cgroup = confined(0).cgroup.value();
  EXPECT_EQ(cgroup.job.cpus, "1,3,5,7");
  EXPECT_EQ(cgroup.step.cpus, "3,7");
  EXPECT_EQ(cgroup.job.memory_bytes, 300U << 20);
  EXPECT_EQ(cgroup.step.memory_bytes, 100U << 20);
}

TEST_F(ConfinedNode, scripts_and_logins_get_all_cpus_of_the_job) {
  EXPECT_EQ(confined(kExternStep).cgroup.value().step.cpus, "1,3,5,7");
  exec::StepLaunch script = confined(kBatchStep);
  EXPECT_EQ(script.cgroup.value().step.cpus, "1,3,5,7");
  script.tasks.resize(1);
  bind_script(script, cred, setup);
  EXPECT_EQ(script.tasks[0].cpus, std::vector<std::uint64_t>{0xaa});
}

TEST_F(ConfinedNode, only_limits_need_cgroups) {
  const Result<CgroupTree> missing = fail(Errc::io, "not mounted");
  EXPECT_EQ(confined(0, missing).node_fault, "not mounted");
  setup.config.task_plugin = "task/affinity";
  EXPECT_FALSE(confined(0).cgroup);
  setup.config.proctrack_type = "proctrack/cgroup";
  EXPECT_EQ(confined(0).cgroup.value().job.memory_bytes, 0U);
  EXPECT_EQ(confined(0, missing).node_fault, "");
}

TEST(SystemdScope, dashes_nest_slices) {
  EXPECT_EQ(slice_cgroup("system.slice"), "system.slice");
  EXPECT_EQ(slice_cgroup("a-b-c.slice"), "a.slice/a-b.slice/a-b-c.slice");
}

}  // namespace
}  // namespace flurm::noded
