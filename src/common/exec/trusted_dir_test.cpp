// exec/trusted_dir_test.cpp — which paths are trusted, and what a prepared entry does to each operation.
#include "exec/trusted_dir.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "exec/remove_tree.hpp"

namespace flurm::exec {
namespace {

class TrustedDirTest : public ::testing::Test {
 protected:
  static constexpr uid_t kOther = 65534;

  void SetUp() override {
    std::string pattern = "/tmp/flurm-trusted-XXXXXX";
    top_ = mkdtemp(pattern.data());
  }
  void TearDown() override { EXPECT_TRUE(remove_tree(top_)); }

  std::string directory(const std::string& name, mode_t mode) const {
    std::string path = top_ + "/" + name;
    EXPECT_TRUE(mkdir(path.c_str(), mode) == 0 && chmod(path.c_str(), mode) == 0);
    return path;
  }
  static std::string refusal(const std::string& path, uid_t also_trusted = 0) {
    const auto opened = TrustedDir::open(path, also_trusted);
    return opened ? "" : opened.error().text;
  }
  struct stat status(const std::string& name) const {
    struct stat about{};
    EXPECT_EQ(lstat((top_ + "/" + name).c_str(), &about), 0);
    return about;
  }

  std::string top_;
};

TEST_F(TrustedDirTest, ChecksEveryDirectoryOnTheWay) {
  const std::string open = directory("open", 0777), group = directory("group", 0770);
  const std::string sticky = directory("sticky", 01777);
  EXPECT_EQ(refusal(top_), "");
  EXPECT_EQ(refusal(directory("sticky/below", 0755) + "//./"), "");
  EXPECT_EQ(refusal(sticky), sticky + " is writable by all users");
  EXPECT_EQ(refusal(directory("open/below", 0700)), open + " is writable by all users");
  EXPECT_EQ(refusal(directory("group/below", 0700)), group + " is writable by its group");
  EXPECT_TRUE(TrustedDir::open_configured(open));
  EXPECT_FALSE(TrustedDir::open(top_ + "/missing"));
  EXPECT_EQ(errno, ENOENT);
}

TEST_F(TrustedDirTest, ChecksLinksAndTheirTargets) {
  const std::string safe = directory("safe", 0755), open = directory("open", 0777);
  std::filesystem::create_symlink("safe/../safe", top_ + "/relative");
  std::filesystem::create_symlink(directory("open/below", 0755), top_ + "/to-open");
  std::filesystem::create_symlink(safe, open + "/to-safe");
  std::filesystem::create_symlink("loop", top_ + "/loop");
  EXPECT_EQ(refusal(top_ + "/relative"), "");
  EXPECT_EQ(refusal(top_ + "/to-open"), open + " is writable by all users");
  EXPECT_EQ(refusal(open + "/to-safe"), open + " is writable by all users");
  EXPECT_EQ(refusal(top_ + "/loop"), top_ + "/loop: Too many levels of symbolic links");
}

TEST_F(TrustedDirTest, ChecksOwners) {
  if (geteuid() != 0) GTEST_SKIP() << "needs root";
  const std::string theirs = directory("theirs", 0755), link = directory("sticky", 01777) + "/link";
  std::filesystem::create_symlink(top_, link);
  ASSERT_EQ(chown(theirs.c_str(), kOther, kOther), 0);
  ASSERT_EQ(lchown(link.c_str(), kOther, kOther), 0);
  EXPECT_EQ(refusal(directory("theirs/below", 0700)), theirs + " is owned by UID 65534");
  EXPECT_EQ(refusal(theirs + "/below", kOther), "");
  EXPECT_EQ(refusal(link), link + " is owned by UID 65534");
  EXPECT_FALSE(TrustedDir::open(top_)->ensure_directory("theirs", 0700));
}

TEST_F(TrustedDirTest, UsesNoPreparedEntry) {
  const auto top = TrustedDir::open(top_);
  ASSERT_TRUE(top && top->write_new_file("target", "kept", 0600) && top->create_directory("directory", 0700));
  ASSERT_TRUE(top->create_link("link", "target") && top->create_link("directory-link", "directory"));
  ASSERT_TRUE(top->write_new_file("twice", "", 0600));
  std::filesystem::create_hard_link(top_ + "/twice", top_ + "/hard");
  ASSERT_EQ(mkfifo((top_ + "/fifo").c_str(), 0600), 0);
  for (const char* name : {"link", "directory-link", "fifo", "hard", "..", "directory/new", ""}) {
    EXPECT_FALSE(top->create_file(name, 0600)) << name;
    EXPECT_FALSE(top->open_file(name, O_WRONLY)) << name;
    EXPECT_FALSE(top->read_file(name, 100)) << name;
    EXPECT_FALSE(top->ensure_directory(name, 0700)) << name;
  }
  EXPECT_EQ(top->read_link("link"), "target");
  EXPECT_TRUE(top->replace_file("link", "new", 0600));
  EXPECT_EQ(top->read_file("link", 100), "new");
  EXPECT_EQ(top->read_file("target", 100), "kept");
  EXPECT_EQ(top->read_file("target", 1).error().text, top_ + "/target: larger than 1 bytes");
}

TEST_F(TrustedDirTest, ClaimsANameAndKeepsWhatWasThere) {
  const auto top = TrustedDir::open(top_);
  directory("open", 0777);
  directory("own", 0755);
  ASSERT_TRUE(top && top->create_link("link", "own"));
  for (const char* name : {"open", "link", "own", "new"}) EXPECT_TRUE(top->claim_directory(name, 0700)) << name;
  for (const char* name : {"open", "link", "new"}) EXPECT_EQ(status(name).st_mode, S_IFDIR | 0700U) << name;
  EXPECT_EQ(status("own").st_mode, S_IFDIR | 0755U);
  EXPECT_EQ(top->names()->size(), 6U);
}

TEST_F(TrustedDirTest, StaysWithItsDirectoryAndSetsModesAndOwners) {
  const auto opened = TrustedDir::open(directory("before", 0755));
  ASSERT_TRUE(opened);
  std::filesystem::rename(top_ + "/before", top_ + "/after");
  const mode_t mask = umask(077);
  auto below = opened->create_directory("below", 0751);
  EXPECT_TRUE(below && below->write_new_file("file", "x", 0640, FileOwner{.uid = kOther}));
  umask(mask);
  ASSERT_TRUE(below && std::move(*below).give_to({.uid = kOther}));
  EXPECT_EQ(status("after/below").st_mode & 07777, 0751U);
  EXPECT_EQ(status("after/below/file").st_mode & 07777, 0640U);
  for (const char* name : {"after/below", "after/below/file"})
    EXPECT_EQ(status(name).st_uid, geteuid() == 0 ? kOther : geteuid());
  EXPECT_EQ(opened->names(), std::vector<std::string>{"below"});
  EXPECT_FALSE(opened->remove("below"));
  EXPECT_TRUE(opened->remove_tree("below"));
  EXPECT_FALSE(opened->contains("below"));
}

}  // namespace
}  // namespace flurm::exec
