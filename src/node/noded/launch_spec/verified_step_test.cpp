// noded/launch_spec/verified_step_test.cpp — launch requests whose unsigned fields disagree with their credential.
#include <filesystem>

#include "noded/testing/node_world.hpp"
#include "wire/msg/launch_tasks.hpp"

namespace flurm::noded {
namespace {

class VerifiedStepTest : public test::NodeWorld {
 protected:
  static constexpr std::uint32_t kPmi2 = 102, kPmix = 104;

  void SetUp() override {
    NodeWorld::SetUp();
    if (geteuid() != 0) GTEST_SKIP() << "needs root";
    write_script("prolog", "echo $SLURM_JOB_USER,$SLURM_HET_JOB_ID,$SLURM_NODE_ALIASES > " + dir_ + "/seen");
  }
  wire::LaunchTasks step(std::uint32_t step_id) const {
    wire::LaunchTasks order;
    order.step_id = {.job_id = JobId{7}, .step_id = step_id};
    order.cred.step_id = order.step_id;
    order.uid = order.cred.id.uid = uid_;
    order.complete_nodelist = order.cred.job_hostlist = order.cred.step_hostlist = "n1";
    order.tasks = {{.global_task_ids = {0}}};
    order.ntasks = 1;
    order.argv = {"/bin/true"};
    order.cwd = dir_;
    order.ifname = order.ofname = order.efname = "/dev/null";
    order.cred.id.pw_name = "user";
    order.cred.id.gids = {0};
    order.cred.ctime = io::now();
    order.cred.signature = "good";
    return order;
  }
  Errc send(const wire::LaunchTasks& order) {
    rpc::Request made = request(test::MsgType::REQUEST_LAUNCH_TASKS, order, order.uid);
    made.peer = "127.0.0.1:5000";
    rpc::Reply reply;
    run(ask_into(*service_, std::move(made), &reply));
    return static_cast<Errc>(codec::unpack<std::uint32_t>(reply.body.substr(0, 4), test::kVersion).value());
  }
  std::string seen_by_prolog(const wire::LaunchTasks& order) {
    node_->setup.config.prolog = dir_ + "/prolog";
    (void)send(order);
    return exec::read_file(dir_ + "/seen", 1000).value_or("");
  }
};

TEST_F(VerifiedStepTest, the_prolog_gets_no_unsigned_facts) {
  wire::LaunchTasks order = step(0);
  order.uid = order.cred.id.uid = 1'234'567;  // whom no lookup finds
  order.cred.id.pw_name.clear();
  order.user_name = "../root";
  order.het_job_id = 3;
  order.alias_list = "forged";
  order.cred.job_alias_list = "signed";
  EXPECT_EQ(seen_by_prolog(order), "1234567,,signed\n");
}

TEST_F(VerifiedStepTest, the_controller_confirms_a_heterogeneous_job) {
  wire::LaunchTasks order = step(0);
  order.het_job_id = 6;
  order.mpi_plugin_id = kPmi2;
  controller_.runs[7].het_job_id = 6;
  controller_.silences = 1;
  EXPECT_EQ(seen_by_prolog(order), "user,6,\n");
  hear(test::MsgType::REQUEST_STEP_COMPLETE);
}

TEST_F(VerifiedStepTest, another_jobs_pmix_directory_is_left_alone) {
  const std::string theirs = setup_.settings.spool_directory + "/pmix.3.0/file";
  std::filesystem::create_directories(theirs);
  wire::LaunchTasks order = step(0);
  order.mpi_plugin_id = kPmix;
  order.het_job_id = 3;
  order.het_job_node_list = "n[1-2]";
  order.het_job_tids = {{0}, {1}};
  order.het_job_tid_offsets = {0, 1};
  EXPECT_EQ(send(order), Errc::node_setup_environment);
  EXPECT_TRUE(std::filesystem::exists(theirs));
}

TEST_F(VerifiedStepTest, a_credential_expires) {
  wire::LaunchTasks order = step(0);
  order.cred.ctime = io::now() - 121;
  EXPECT_EQ(send(order), Errc::node_credential_expired);
  node_->setup.config.authinfo.cred_expire = 1000;
  EXPECT_EQ(send(order), Errc::success);
}

TEST_F(VerifiedStepTest, a_credential_is_not_accepted_again_after_a_restart) {
  const wire::LaunchTasks order = step(0);
  ASSERT_EQ(send(order), Errc::success);
  until([&] { return node_->jobs.find(7)->steps.empty() && spool_is_empty(7); });
  start();
  EXPECT_EQ(send(order), Errc::node_step_exists);
  EXPECT_EQ(send(step(1)), Errc::success);
}

TEST_F(VerifiedStepTest, the_controllers_own_steps_are_rejected) {
  EXPECT_EQ(send(step(kBatchStep)), Errc::node_invalid_job_credential);
  EXPECT_EQ(send(step(kExternStep)), Errc::node_invalid_job_credential);
}

TEST_F(VerifiedStepTest, nodes_outside_the_credential_are_rejected) {
  wire::LaunchTasks order = step(0);
  order.complete_nodelist = "n[1-2]";
  order.tasks.push_back({.global_task_ids = {1}});
  EXPECT_EQ(send(order), Errc::node_invalid_job_credential);
}

TEST_F(VerifiedStepTest, the_component_is_the_credentials) {
  wire::LaunchTasks order = step(0);
  order.step_id.step_het_comp = 5;
  order.cred.step_id.step_het_comp = 1;
  ASSERT_EQ(send(order), Errc::success);
  hear(test::MsgType::REQUEST_STEP_COMPLETE);
  EXPECT_EQ(controller_.last<wire::StepComplete>(test::MsgType::REQUEST_STEP_COMPLETE).step_id.step_het_comp, 1U);
}

}  // namespace
}  // namespace flurm::noded
