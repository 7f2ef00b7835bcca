// admission/validate_test.cpp — jobs go from slurm.conf and a request to a placement, without a controller.
#include "admission/validate.hpp"

#include "base/slurm_releases.hpp"
#include "conf/slurm_conf.hpp"
#include "gtest/gtest.h"
#include "state/apply.hpp"
#include "translate/configure.hpp"

namespace flurm::ctld {
namespace {

class Offline : public testing::Test {
 protected:
  Offline() {
    std::vector<conf::Diagnostic> problems;
    config = conf::parse_slurm_conf(
                 "ClusterName=c\nSlurmctldHost=h\nSelectType=select/cons_tres\n"
                 "NodeName=n[1-2] CPUs=4\nPartitionName=all Nodes=ALL Default=YES\n"
                 "PartitionName=admin Nodes=ALL RootOnly=YES\n",
                 "slurm.conf", {}, problems)
                 .value();
    run(configure_command(config, 0));
    for (const char* node : {"n1", "n2"}) run(state::RegisterNode{.name = node, .config_overrides = true});
    desc.user_id = desc.group_id = 1000;
    desc.script = "#!/bin/sh\n";
    desc.work_dir = "/";
    desc.environment = {"A=1"};
  }
  state::Reply run(state::Command command) {
    return state::apply(cluster, {.now = now, .command = std::move(command)});
  }
  Result<state::SubmitJob> validate() {
    wire::JobDesc consumed = desc;
    return validate_job(cluster, config, planner, consumed, from, Submission::batch, now);
  }

  TimeS now{1000};
  conf::Config config;
  state::ClusterState cluster;
  sched::Planner planner;
  wire::JobDesc desc;
  Submitter from{.owner = {.name = "alice"}, .version = wire::v24_11};
};

TEST_F(Offline, a_valid_job_is_placed) {
  desc.min_nodes = 2;
  const JobId id = run(validate().value()).job;
  const sched::Plan plan = planner.plan(scheduler_view(cluster), scheduler_limits(config, {}), now);
  ASSERT_EQ(plan.starts.size(), 1U);
  EXPECT_EQ(plan.starts[0].job, id);
  EXPECT_EQ(plan.starts[0].shares.size(), 2U);
}

TEST_F(Offline, the_deadline_is_compared_with_the_given_time) {
  desc.deadline = now + 600;
  EXPECT_TRUE(validate());
  now = now + 601;
  EXPECT_EQ(validate().error().code, Errc::invalid_time_limit);
}

TEST_F(Offline, only_slurm_user_uses_a_root_only_partition) {
  desc.partition = "admin";
  EXPECT_EQ(validate().error().code, Errc::access_denied);
  from.is_slurm_user = true;
  EXPECT_TRUE(validate());
}

}  // namespace
}  // namespace flurm::ctld
