// Which links are followed, and which paths another user can redirect.
#include "daemon/path_walk.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>
#include <filesystem>
#include <fstream>

namespace flurm::daemon {
namespace {

class PathWalk : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(dir_.data()), nullptr);
    std::filesystem::create_directories(dir_ + "/a/b");
    std::ofstream(dir_ + "/a/file") << "text";
    std::filesystem::create_symlink("a/b", dir_ + "/link");
  }
  void TearDown() override { std::filesystem::remove_all(dir_); }

  std::string dir_ = "/tmp/flurm-walk-XXXXXX";
};

TEST_F(PathWalk, FollowsOwnLinksAsTheKernelDoes) {
  EXPECT_TRUE(open_walked_file(dir_ + "/link/.././file", O_RDONLY));
  const auto walked = walk_path(dir_ + "/link/missing/too/");
  ASSERT_TRUE(walked);
  EXPECT_EQ(walked->rest, (std::vector<std::string>{"missing", "too"}));
}

TEST_F(PathWalk, RefusesALoopAndAFifo) {
  std::filesystem::create_symlink("loop", dir_ + "/loop");
  EXPECT_FALSE(walk_path(dir_ + "/loop"));
  ASSERT_EQ(mkfifo((dir_ + "/fifo").c_str(), 0600), 0);
  EXPECT_FALSE(open_walked_file(dir_ + "/fifo", O_RDONLY));
}

TEST_F(PathWalk, AWritableDirectoryIsFixedOnlyForOwnFilesUnderTheStickyBit) {
  chmod((dir_ + "/a").c_str(), 01777);
  EXPECT_EQ(walk_path(dir_ + "/a/file")->is_fixed, walk_path(dir_)->is_fixed);
  EXPECT_FALSE(walk_path(dir_ + "/a/missing")->is_fixed);
  chmod((dir_ + "/a").c_str(), 0775);
  EXPECT_FALSE(walk_path(dir_ + "/a/file")->is_fixed);
  std::filesystem::create_hard_link(dir_ + "/a/file", dir_ + "/a/twin");
  EXPECT_FALSE(open_walked_file(dir_ + "/a/twin", O_RDONLY));
}

TEST_F(PathWalk, RefusesALinkThatAnotherUserControls) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can give a file away";
  for (const std::string& path : {dir_ + "/link", dir_}) {
    ASSERT_EQ(lchown(path.c_str(), 12345, 0), 0);
    const auto walked = walk_path(dir_ + "/link");
    ASSERT_FALSE(walked) << path;
    EXPECT_EQ(walked.error().code, Errc::eperm);
    ASSERT_EQ(lchown(path.c_str(), 0, 0), 0);
  }
}

}  // namespace
}  // namespace flurm::daemon
