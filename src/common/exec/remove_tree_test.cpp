// exec/remove_tree_test.cpp — trees that a user could leave behind.
#include "exec/remove_tree.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>

#include "exec/fd.hpp"

namespace flurm::exec {
namespace {

class RemoveTree : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = "/tmp/flurm-remove-XXXXXX";
    top_ = mkdtemp(pattern.data());
    tree_ = top_ + "/tree";
    std::filesystem::create_directories(top_ + "/outside");
    std::filesystem::create_directories(tree_);
    std::ofstream(top_ + "/outside/kept") << "x";
  }
  void TearDown() override { EXPECT_TRUE(remove_tree(top_)); }

  /// A chain of directories, with a file and an empty directory at each level.
  void nest(const std::string& name, int depth) const {
    Fd at(open(tree_.c_str(), O_PATH | O_CLOEXEC));
    for (int level = 0; level < depth; ++level) {
      if (!at) FAIL();
      ASSERT_EQ(mkdirat(at.get(), name.c_str(), 0700), 0);
      at = Fd(openat(at.get(), name.c_str(), O_PATH | O_CLOEXEC));
      if (!at) FAIL();
      ASSERT_EQ(mkdirat(at.get(), "empty", 0700), 0);
      ASSERT_EQ(mknodat(at.get(), "file", S_IFREG | 0600, 0), 0);
    }
  }
  static int status_of_child(const std::function<int()>& body) {
    const pid_t pid = fork();
    if (pid == 0) _exit(body());
    int status = 0;
    waitpid(pid, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }
  bool outside_is_intact() const { return std::filesystem::exists(top_ + "/outside/kept"); }

  std::string top_, tree_;
};

TEST_F(RemoveTree, RemovesLinksButNotTheirTargets) {
  std::filesystem::create_directory_symlink(top_ + "/outside", tree_ + "/link");
  std::filesystem::create_directory_symlink(top_ + "/outside", top_ + "/link");
  ASSERT_EQ(mkfifo((tree_ + "/fifo").c_str(), 0600), 0);
  EXPECT_TRUE(remove_tree(tree_));
  EXPECT_TRUE(remove_tree(top_ + "/link/"));
  EXPECT_FALSE(std::filesystem::exists(tree_));
  EXPECT_FALSE(std::filesystem::is_symlink(top_ + "/link"));
  EXPECT_TRUE(outside_is_intact());
}

TEST_F(RemoveTree, AcceptsAMissingPathAndRejectsOneWithoutAName) {
  EXPECT_TRUE(remove_tree(tree_ + "/missing"));
  EXPECT_TRUE(remove_tree(tree_ + "/missing/below"));
  for (const std::string& path : {std::string(), tree_ + "/.", tree_ + "/.."}) EXPECT_FALSE(remove_tree(path)) << path;
  EXPECT_TRUE(outside_is_intact());
}

TEST_F(RemoveTree, NeedsFewDescriptorsAtAnyDepth) {
  nest("a", 3000);
  nest("b", 100);
  const auto remove_with_few = [&] {
    closefrom(3);
    const rlimit few{28, 28};
    return setrlimit(RLIMIT_NOFILE, &few) == 0 && remove_tree(tree_) ? 0 : 1;
  };
  EXPECT_EQ(status_of_child(remove_with_few), 0);
  EXPECT_FALSE(std::filesystem::exists(tree_));
}

TEST_F(RemoveTree, RemovesItsOwnClosedDirectoriesWithoutRoot) {
  ASSERT_EQ(chmod(top_.c_str(), 0711), 0);
  ASSERT_EQ(chmod(tree_.c_str(), 0777), 0);
  const auto remove_closed = [&] {
    if (geteuid() == 0 && setuid(65534) != 0) return 1;
    std::filesystem::create_directories(tree_ + "/own/read-only/closed/below");
    chmod((tree_ + "/own/read-only/closed").c_str(), 0);
    chmod((tree_ + "/own/read-only").c_str(), 0500);
    return remove_tree(tree_ + "/own") ? 0 : 2;
  };
  EXPECT_EQ(status_of_child(remove_closed), 0);
}

TEST_F(RemoveTree, LeavesAMountPointAndRemovesTheRest) {
  constexpr int kCannotMount = 77;
  std::filesystem::create_directories(tree_ + "/m/new\nline");
  nest("a", 40);
  nest("z", 40);
  const auto remove_around_mount = [&] {
    if (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
        mount((top_ + "/outside").c_str(), (tree_ + "/m/new\nline").c_str(), nullptr, MS_BIND, nullptr) != 0)
      return kCannotMount;
    const auto removed = remove_tree(tree_);
    return !removed && removed.error().text == "cannot remove " + tree_ + "/m/new?line: Device or resource busy" ? 0
                                                                                                                 : 1;
  };
  const int status = status_of_child(remove_around_mount);
  if (status == kCannotMount) GTEST_SKIP() << "needs root, and mount namespaces";
  EXPECT_EQ(status, 0);
  EXPECT_TRUE(outside_is_intact());
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(tree_), {}), 1);
}

}  // namespace
}  // namespace flurm::exec
