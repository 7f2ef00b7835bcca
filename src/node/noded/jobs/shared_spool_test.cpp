// noded/jobs/shared_spool_test.cpp — what a user can prepare in a SlurmdSpoolDir that all may write.
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <filesystem>

#include "exec/slurm_socket.hpp"
#include "exec/step_order.hpp"
#include "noded/configless.hpp"
#include "noded/supervisors/adopted_step.hpp"
#include "noded/testing/node_world.hpp"

namespace flurm::noded {
namespace {

class SharedSpoolTest : public test::NodeWorld {
 protected:
  void SetUp() override {
    NodeWorld::SetUp();
    if (geteuid() != 0) GTEST_SKIP() << "needs root";
    spool_ = setup_.settings.spool_directory;
    ASSERT_EQ(chmod(spool_.c_str(), 01777), 0);
  }
  void give_to_user(const std::string& path) const { ASSERT_EQ(lchown(path.c_str(), uid_, uid_), 0); }
  static exec::Fd listen_at(const std::string& path) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    exec::Fd listener(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!listener) return listener;
    EXPECT_EQ(bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(listen(listener.get(), 8), 0);
    return listener;
  }
  static bool was_called(const exec::Fd& listener) {
    pollfd callers{listener.get(), POLLIN, 0};
    return poll(&callers, 1, 0) != 0;
  }
  static io::Task<void> hand_data(AdoptedStep::Ptr step, std::string name, bool* taken) {
    auto handing = step->take_data(std::move(name), 1, "bytes");
    *taken = (co_await handing).has_value();
  }

  std::string spool_;
};

TEST_F(SharedSpoolTest, a_users_state_file_is_not_recovered) {
  exec::StepState forged;
  forged.key = {.job_id = 7, .step_id = kBatchStep};
  forged.started_at = io::now();
  forged.end.emplace();
  const std::string directory = exec::job_directory(spool_, 7);
  std::filesystem::create_directory(directory);
  ASSERT_TRUE(exec::replace_file(directory + "/step_batch.state", codec::pack(forged, exec::kStepProtocol), 0600));
  give_to_user(directory);
  give_to_user(directory + "/step_batch.state");
  start();
  EXPECT_EQ(node_->jobs.find(7), nullptr);
}

TEST_F(SharedSpoolTest, a_users_directory_does_not_become_a_jobs) {
  const std::string directory = exec::job_directory(spool_, 7);
  std::filesystem::create_directories(directory + "/prepared");
  give_to_user(directory);
  EXPECT_EQ(rc(test::MsgType::REQUEST_BATCH_JOB_LAUNCH, launch(7, "ls ${0%/*}")), Errc::success);
  hear(test::MsgType::REQUEST_COMPLETE_BATCH_SCRIPT);
  EXPECT_TRUE(output(7).contains("slurm_script") && !output(7).contains("prepared")) << output(7);
}

TEST_F(SharedSpoolTest, a_users_list_of_ended_jobs_is_ignored) {
  const std::string line = fmt::format("7 0 0 {0} {0} 0 1.\n", io::now().v + 1000);
  ASSERT_TRUE(exec::replace_file(spool_ + "/ended_jobs", line, 0644));
  give_to_user(spool_ + "/ended_jobs");
  start();
  EXPECT_FALSE(node_->ended.carried_out(7));
}

TEST_F(SharedSpoolTest, the_configuration_is_not_stored_in_a_users_directory) {
  std::filesystem::create_directory(spool_ + "/conf-cache");
  give_to_user(spool_ + "/conf-cache");
  wire::ConfigResponse files;
  files.config_files.emplace();
  ASSERT_TRUE(store_configuration(files, spool_));
  struct stat about{};
  ASSERT_EQ(lstat((spool_ + "/conf-cache").c_str(), &about), 0);
  EXPECT_EQ(about.st_uid, 0U);
}

TEST_F(SharedSpoolTest, a_link_to_another_socket_is_not_connected_to) {
  const exec::Fd other = listen_at(dir_ + "/other");
  const exec::StepKey key{.job_id = 7, .step_id = 0};
  for (const std::string& name : {exec::slurm_socket_name("n1", key), exec::pmi_socket_name(key)})
    std::filesystem::create_symlink(dir_ + "/other", spool_ + "/" + name);
  bool taken = true;
  run(hand_data(std::make_shared<AdoptedStep>(loop_, spool_, "n1", key), exec::pmi_socket_name(key), &taken));
  EXPECT_FALSE(taken);
  start();
  EXPECT_EQ(node_->jobs.find(7), nullptr);
  EXPECT_FALSE(was_called(other));
}

}  // namespace
}  // namespace flurm::noded
