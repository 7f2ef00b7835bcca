// noded/jobs/file_receiver_test.cpp — files that stop halfway. sbcast itself is in tests/e2e.
#include "noded/jobs/file_receiver.hpp"

#include "noded/testing/node_world.hpp"

namespace flurm::noded {
namespace {

class FileReceiverTest : public test::NodeWorld {
 protected:
  void TearDown() override {
    for (const std::uint32_t job_id : {7, 8, 9, 10}) {
      rc(wire::MsgType::REQUEST_TERMINATE_JOB, end(job_id));
      until([&] { return !node_->jobs.find(job_id); });
      EXPECT_FALSE(node_->helpers.any(job_id));
    }
    NodeWorld::TearDown();
  }

  /// Sends the first block of a file, and no more.
  Errc begin_file(std::uint32_t uid, std::uint32_t job_id, std::size_t number) {
    wire::FileBcast block;
    block.block_no = 1;
    block.block = "x";
    block.fname = fmt::format("{}/{}-{}", dir_, uid, number);
    block.cred.step_id.job_id = JobId{job_id};
    block.cred.id.uid = uid;
    block.cred.id.pw_name = "user";
    block.cred.id.gids = {0};
    block.cred.nodes = "n1";
    block.cred.expiration = io::now() + 600;
    block.cred.signature = "good";
    return rc(wire::MsgType::REQUEST_FILE_BCAST, std::move(block), uid);
  }
};

TEST_F(FileReceiverTest, unfinished_files_of_one_user_leave_room_for_others) {
  if (geteuid() != 0) GTEST_SKIP() << "needs two users";
  constexpr std::uint32_t kUser = 2000;
  for (std::size_t i = 0; i < FileReceiver::kTransfersMax; ++i) ASSERT_EQ(begin_file(kUser, 7, i), Errc::success);
  EXPECT_EQ(begin_file(kUser, 8, FileReceiver::kTransfersMax), Errc::access_denied);
  EXPECT_EQ(begin_file(kUser - 1, 9, 0), Errc::success);
  EXPECT_EQ(begin_file(kUser + 1, 10, 0), Errc::success);
}

TEST_F(FileReceiverTest, a_job_that_has_ended_takes_no_files) {
  ASSERT_EQ(begin_file(uid_, 7, 0), Errc::success);
  ASSERT_EQ(rc(wire::MsgType::REQUEST_TERMINATE_JOB, end(7)), Errc::success);
  hear(wire::MsgType::MESSAGE_EPILOG_COMPLETE);
  EXPECT_FALSE(node_->helpers.any(7));
  EXPECT_EQ(begin_file(uid_, 7, 1), Errc::node_credential_revoked);
  EXPECT_NE(access(fmt::format("{}/{}-1", dir_, uid_).c_str(), F_OK), 0);
}

}  // namespace
}  // namespace flurm::noded
