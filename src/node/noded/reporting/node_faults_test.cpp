// noded/reporting/node_faults_test.cpp — which failures drain the node, and what becomes of the job.
#include "noded/reporting/node_faults.hpp"

#include "noded/testing/node_world.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/update_node.hpp"
#include "wire/requeue_unstarted.hpp"

namespace flurm::noded {
namespace {

using wire::MsgType;

class NodeFaultsTest : public test::NodeWorld {
 protected:
  void SetUp() override {
    NodeWorld::SetUp();
    controller_.runs[7] = {.active = true, .batch_host = "n1"};
    for (const char* name : {"n1", "n2", "n3", "n4"}) node_->setup.config.nodes.emplace_back().name = name;
  }
  std::string drain_reason() {
    hear(MsgType::REQUEST_UPDATE_NODE);
    return controller_.last<wire::UpdateNode>(MsgType::REQUEST_UPDATE_NODE).reason.value_or("");
  }
  void launch_with_old_credential() {
    wire::BatchJobLaunch order = launch(7, "true");
    order.cred.ctime = io::now() - 200;
    EXPECT_EQ(rc(MsgType::REQUEST_BATCH_JOB_LAUNCH, order), Errc::success);
  }
};

TEST_F(NodeFaultsTest, the_node_is_drained_before_its_job_is_requeued) {
  node_->setup.supervisor_program = "/nonexistent";
  EXPECT_EQ(rc(MsgType::REQUEST_BATCH_JOB_LAUNCH, launch(7, "true")), Errc::success);
  hear(MsgType::REQUEST_JOB_REQUEUE);
  EXPECT_EQ(controller_.types.at(controller_.types.size() - 2), MsgType::REQUEST_UPDATE_NODE);
  EXPECT_EQ(drain_reason(),
            "Cannot launch jobs: cannot start /nonexistent: No such file or directory (resumes automatically)");
  EXPECT_EQ(controller_.last<wire::JobRequeue>(MsgType::REQUEST_JOB_REQUEUE).flags, wire::kRequeueUnstarted);
}

TEST_F(NodeFaultsTest, a_faulty_node_is_drained_before_it_registers) {
  setup_.supervisor_program = "/bin/true";
  controller_.types.clear();
  start();
  hear(MsgType::MESSAGE_NODE_REGISTRATION_STATUS, 2);
  EXPECT_EQ(controller_.types, (std::vector{MsgType::REQUEST_UPDATE_NODE, MsgType::MESSAGE_NODE_REGISTRATION_STATUS}));
}

TEST_F(NodeFaultsTest, a_later_run_on_another_node_is_not_requeued) {
  controller_.runs[7] = {.active = true, .batch_host = "n2", .restart_count = 1};
  node_->setup.supervisor_program = "/nonexistent";
  EXPECT_EQ(rc(MsgType::REQUEST_BATCH_JOB_LAUNCH, launch(7, "true")), Errc::success);
  hear(MsgType::REQUEST_UPDATE_NODE);
  until([&] { return node_->activity.count() == 0; });
  EXPECT_EQ(controller_.count(MsgType::REQUEST_JOB_REQUEUE) + controller_.count(MsgType::REQUEST_KILL_JOB), 0u);
}

TEST_F(NodeFaultsTest, a_clock_that_is_ahead_of_most_others) {
  nodes_.clock_offsets_s = {{"n2", -200}, {"n3", -200}, {"n4", 0}};
  launch_with_old_credential();
  EXPECT_TRUE(drain_reason().starts_with("Cannot launch jobs: the clock is "));
}

TEST_F(NodeFaultsTest, the_wrong_clock_of_a_controller_or_of_another_node_is_no_fault) {
  nodes_.clock_offsets_s = {{"n2", -200}, {"n3", 0}};
  launch_with_old_credential();
  hear(MsgType::REQUEST_COMPLETE_BATCH_SCRIPT);
  EXPECT_EQ(controller_.count(MsgType::REQUEST_UPDATE_NODE), 0u);
}

}  // namespace
}  // namespace flurm::noded
