// Creating and reading files in a directory where somebody else has put things.
#include "exec/new_file.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace flurm::exec {
namespace {

class SharedDirectoryFiles : public testing::Test {
 protected:
  void SetUp() override {
    dir_ = (std::filesystem::temp_directory_path() / "flurm-new-file-XXXXXX").string();
    ASSERT_NE(mkdtemp(dir_.data()), nullptr);
    path_ = dir_ + "/file";
  }
  void TearDown() override { std::filesystem::remove_all(dir_); }

  std::ptrdiff_t entries() const { return std::distance(std::filesystem::directory_iterator(dir_), {}); }
  static std::string text_of(const std::string& path) { return read_file(path, 100).value_or("unreadable"); }

  std::string dir_, path_;
};

TEST_F(SharedDirectoryFiles, TheOldFileStaysUntilTheCommit) {
  std::ofstream(path_) << "old";
  auto file = NewFile::replacing(path_, 0600);
  ASSERT_TRUE(file && file->write("new"));
  EXPECT_EQ(text_of(path_), "old");
  ASSERT_TRUE(file->commit_durably());
  EXPECT_EQ(text_of(path_), "new");
  EXPECT_EQ(entries(), 1);
}

TEST_F(SharedDirectoryFiles, NothingIsLeftWithoutACommit) {
  EXPECT_TRUE(NewFile::replacing(path_, 0600));
  EXPECT_TRUE(NewFile::exclusive(path_, 0600));
  EXPECT_EQ(entries(), 0);
}

TEST_F(SharedDirectoryFiles, AnExclusiveFileRefusesATakenName) {
  std::filesystem::create_symlink(dir_ + "/target", path_);
  const auto file = NewFile::exclusive(path_, 0600);
  ASSERT_FALSE(file);
  EXPECT_EQ(file.error().text, "cannot write " + path_ + ": File exists");
  EXPECT_EQ(entries(), 1);
}

TEST_F(SharedDirectoryFiles, ReplaceFileUsesNoPreparedFile) {
  std::ofstream(dir_ + "/other") << "other";
  std::filesystem::create_hard_link(dir_ + "/other", path_ + ".new");
  std::filesystem::create_symlink(dir_ + "/other", path_);
  ASSERT_TRUE(replace_file(path_, "secret", 0600));
  EXPECT_EQ(text_of(dir_ + "/other"), "other");
  EXPECT_EQ(text_of(path_), "secret");
}

TEST_F(SharedDirectoryFiles, ReplaceFileAcceptsTheLongestName) {
  EXPECT_TRUE(replace_file(dir_ + "/" + std::string(255, 'x'), "", 0600));
}

TEST_F(SharedDirectoryFiles, ReadFileDoesNotAcquireATerminal) {
  const Fd master(posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC));
  ASSERT_TRUE(master && unlockpt(master.get()) == 0);
  const std::string terminal = ptsname(master.get());
  const auto read_as_session_leader = [&] {
    setsid();
    const bool refused = !read_file(terminal, 100) && read_small_file(terminal).empty();
    _exit(refused && !Fd(open("/dev/tty", O_RDONLY | O_CLOEXEC)) ? 0 : 1);
  };
  EXPECT_EXIT(read_as_session_leader(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace flurm::exec
