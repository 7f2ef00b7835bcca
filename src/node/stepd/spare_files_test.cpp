// stepd/spare_files_test.cpp — nothing of a step reaches the next one through its files.
#include "stepd/spare_files.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <filesystem>

namespace flurm::stepd {
namespace {

class SpareFilesTest : public testing::Test {
 protected:
  using Kind = SpareFiles::Kind;

  void SetUp() override { std::filesystem::create_directory(job); }
  void TearDown() override { std::filesystem::remove_all(job); }

  /// `how`: bind or connect. None where that fails.
  static exec::Fd socket_at(const std::string& path, int (*how)(int, const sockaddr*, socklen_t)) {
    sockaddr_un address{.sun_family = AF_UNIX};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    exec::Fd made(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0));
    if (!made || how(made.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) return {};
    return made;
  }
  exec::Fd listener() const {
    exec::Fd made = socket_at(first, ::bind);
    EXPECT_TRUE(made && listen(made.get(), 1) == 0);
    return made;
  }

  const std::string job = testing::TempDir() + "flurm-spare-" + std::to_string(getpid());
  const std::string first = job + "/first", next = job + "/next";
  SpareFiles files{job};
};

TEST_F(SpareFilesTest, a_socket_listens_under_its_new_name_alone) {
  files.keep(Kind::slurm_socket, listener(), first);
  const exec::Fd taken = files.take(Kind::slurm_socket, next);
  EXPECT_FALSE(socket_at(first, ::connect));
  EXPECT_TRUE(socket_at(next, ::connect));
}

TEST_F(SpareFilesTest, who_has_called_the_step_before_is_hung_up_on) {
  exec::Fd called = listener();
  const exec::Fd caller = socket_at(first, ::connect);
  files.keep(Kind::slurm_socket, std::move(called), first);
  EXPECT_EQ(send(caller.get(), "?", 1, MSG_NOSIGNAL), -1);
  EXPECT_TRUE(std::filesystem::is_empty(job));
}

TEST_F(SpareFilesTest, who_calls_between_two_steps_reaches_neither) {
  files.keep(Kind::control_socket, listener(), first);
  ASSERT_TRUE(socket_at(std::filesystem::directory_iterator(job)->path(), ::connect));
  EXPECT_FALSE(files.take(Kind::control_socket, next));
  EXPECT_TRUE(std::filesystem::is_empty(job));
}

TEST_F(SpareFilesTest, a_state_file_comes_back_empty) {
  exec::Fd state(creat(first.c_str(), 0600));
  ASSERT_TRUE(exec::write_all(state.get(), "ended"));
  files.keep(Kind::state, std::move(state), first);
  ASSERT_TRUE(files.take(Kind::state, next));
  EXPECT_EQ(std::filesystem::file_size(next), 0U);
}

TEST_F(SpareFilesTest, what_another_has_removed_is_not_taken) {
  files.keep(Kind::control_socket, listener(), first);
  std::filesystem::remove(std::filesystem::directory_iterator(job)->path());
  EXPECT_FALSE(files.take(Kind::control_socket, next));
}

}  // namespace
}  // namespace flurm::stepd
