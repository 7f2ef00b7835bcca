// What a daemon makes, and whose it is afterwards. Only root can give something away.
#include "daemon/folders.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "daemon/switch_user.hpp"

namespace flurm::daemon {
namespace {

namespace fs = std::filesystem;

class Folders : public testing::Test {
 protected:
  void SetUp() override {
    std::string name = (fs::temp_directory_path() / "flurm-folders-XXXXXX").string();
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    dir_ = name;
    chmod(dir_.c_str(), 0755);
  }
  void TearDown() override { fs::remove_all(dir_); }

  static uid_t owner(const std::string& path) {
    struct stat info{};
    EXPECT_EQ(lstat(path.c_str(), &info), 0) << path;
    return info.st_uid;
  }
  void write(const std::string& name, const std::string& text) const { std::ofstream(dir_ + name) << text; }
  std::string read(const std::string& name) const {
    std::ifstream in(dir_ + name);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  const User user_ = geteuid() == 0 ? User{"somebody", 12345, 12345} : auth::this_user();
  std::string dir_;
};

TEST_F(Folders, WhatIsMissingIsMade) {
  ASSERT_TRUE(make_folder(dir_ + "/a/b/c", user_, 0700));
  for (const char* name : {"/a", "/a/b", "/a/b/c"}) EXPECT_EQ(owner(dir_ + name), user_.uid) << name;
  EXPECT_EQ(owner(dir_), geteuid());  // was there
  struct stat info{};
  stat((dir_ + "/a/b/c").c_str(), &info);
  EXPECT_EQ(info.st_mode & 0777, 0700u);
  EXPECT_TRUE(make_folder(dir_ + "/a/b/c", user_));
  write("/file", "");
  EXPECT_FALSE(make_folder(dir_ + "/file/x", user_));
}

TEST_F(Folders, AnOldLogOfRootsChangesHands) {
  write("/log", "old\n");
  ASSERT_TRUE(make_log_file(dir_ + "/log", user_));
  EXPECT_EQ(owner(dir_ + "/log"), user_.uid);
  EXPECT_EQ(read("/log"), "old\n");
  ASSERT_TRUE(make_log_file(dir_ + "/new/log", user_));
  EXPECT_EQ(fs::exists(dir_ + "/new/log"), geteuid() != 0) << "root creates nothing in the user's directory";
  ASSERT_TRUE(run_as(user_, [&] { return make_log_file(dir_ + "/new/log", user_); }));
  EXPECT_EQ(owner(dir_ + "/new/log"), user_.uid);
}

// The folder may be the user's, who could have put these there.
TEST_F(Folders, NoLinkGivesAwayWhatItLeadsTo) {
  write("/secret", "");
  fs::create_symlink(dir_ + "/secret", dir_ + "/link");
  fs::create_hard_link(dir_ + "/secret", dir_ + "/twin");
  for (const char* name : {"/link", "/twin"}) EXPECT_TRUE(make_log_file(dir_ + name, user_)) << name;
  EXPECT_EQ(owner(dir_ + "/secret"), geteuid());
}

TEST_F(Folders, PidFile) {
  const std::string path = dir_ + "/x.pid";
  ASSERT_TRUE(write_pid_file(path, user_));
  EXPECT_EQ(read("/x.pid"), std::to_string(getpid()) + "\n");
  EXPECT_EQ(owner(path), user_.uid);
  write("/x.pid", "1\n");
  ASSERT_TRUE(write_pid_file(path, user_));
  EXPECT_EQ(read("/x.pid"), std::to_string(getpid()) + "\n");
  remove_pid_file(path.c_str());
  EXPECT_FALSE(fs::exists(path));
}

TEST_F(Folders, ThePidFileInTheUsersDirectoryIsLeftToTheUser) {
  const std::string path = dir_ + "/run/x.pid";
  EXPECT_EQ(write_pid_file(path, user_).has_value(), geteuid() != 0);
  ASSERT_TRUE(run_as(user_, [&] { return write_pid_file(path, user_); }));
  EXPECT_EQ(owner(path), user_.uid);
}

}  // namespace
}  // namespace flurm::daemon
