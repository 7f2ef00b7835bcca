// wal/posix_files_test.cpp — the log on real files, and a process killed while it writes.
#include "wal/posix_files.hpp"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "wal/history.hpp"
#include "wal/log.hpp"
#include "wal/testing/samples.hpp"

namespace flurm::wal {
namespace {

using testing::entries;
using testing::listing;

constexpr Options kOnRealFiles{.self = 1, .segment_bytes = 64 << 10, .memory_bytes = 0, .trailing = 0};

class PosixFilesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = std::filesystem::temp_directory_path() / "flurm-wal-XXXXXX";
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    path_ = name;
    folder_ = open_posix_folder(path_ + "/log").value();
  }
  void TearDown() override { std::filesystem::remove_all(path_); }

  std::string path_;
  std::unique_ptr<Folder> folder_;
};

TEST_F(PosixFilesTest, KeepsWhatWasWritten) {
  auto log = Log::open(*folder_, kOnRealFiles).value();
  Batch batch = entries(1, 3);
  batch.vote = {.term = 4, .voted_for = 1};
  ASSERT_TRUE(log->write(batch));
  ASSERT_TRUE(log->write(entries(4, 2, 1, 100'000)));
  ASSERT_TRUE(log->write(entries(5, 1, 2)));
  ASSERT_TRUE(testing::store(*log, 2, 1, std::string(100'000, 's')));
  ASSERT_TRUE(testing::tend_all(*log));
  EXPECT_EQ(listing(*log), "1 2 3 4 5/2");
  EXPECT_EQ(listing(*History::open(*folder_).value()), "1 2 3 4 5/2") << "without the lock";
  log.reset();
  log = Log::open(*folder_, kOnRealFiles).value();
  EXPECT_FALSE(log->opening().cut);
  EXPECT_EQ(listing(*log), "1 2 3 4 5/2");
  EXPECT_EQ(log->vote(), (raft::Vote{4, 1}));
  EXPECT_EQ(testing::state(*log), std::string(100'000, 's'));
}

TEST_F(PosixFilesTest, ErrorsNameTheFile) {
  EXPECT_EQ(folder_->open("none", Access::read).error().text,
            path_ + "/log/none: cannot open: No such file or directory");
  EXPECT_EQ(open_posix_folder(path_ + "/none/log").error().text,
            path_ + "/none/log: cannot create the directory: No such file or directory");
  EXPECT_TRUE(folder_->remove("none"));
}

TEST_F(PosixFilesTest, OneLogAtATime) {
  const auto log = Log::open(*folder_, kOnRealFiles).value();
  const auto other = open_posix_folder(path_ + "/log").value();
  const auto refused = Log::open(*other, kOnRealFiles);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::einval);
  EXPECT_EQ(refused.error().text, fmt::format("{}/log is in use by process {}", path_, getpid()));
}

/// Writes for ever, and tells each index that was confirmed through the pipe.
[[noreturn]] void write_until_killed(Folder& folder, int told) {
  const auto log = Log::open(folder, kOnRealFiles);
  if (!log) _exit(1);
  for (raft::Index index = (*log)->last() + 1;; ++index) {
    if (!(*log)->write(entries(index, 1, 1, 20 + index % 7 * 900))) _exit(2);
    if (write(told, &index, sizeof index) != sizeof index) _exit(3);
    if (index % 40 == 0 && !testing::store(**log, index - 10, 1)) _exit(4);
    if (!(*log)->tend()) _exit(5);
  }
}

TEST_F(PosixFilesTest, KilledWhileItWrites) {
  raft::Index confirmed = 0;
  for (raft::Index round = 1; round <= 5; ++round) {
    int pipe_ends[2];
    ASSERT_EQ(pipe(pipe_ends), 0);
    const pid_t child = fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
      close(pipe_ends[0]);
      write_until_killed(*folder_, pipe_ends[1]);
    }
    close(pipe_ends[1]);
    const raft::Index enough = confirmed + 5 + round * 7;
    while (confirmed < enough && read(pipe_ends[0], &confirmed, sizeof confirmed) == sizeof confirmed) {
      // A reader beside the writer always finds a whole log.
      if (confirmed % 10 != 0) continue;
      const auto history = History::open(*folder_);
      EXPECT_TRUE(history) << history.error().text;
      if (history) {
        EXPECT_GE((*history)->last(), confirmed);
      }
    }
    kill(child, SIGKILL);
    while (read(pipe_ends[0], &confirmed, sizeof confirmed) == sizeof confirmed) continue;
    close(pipe_ends[0]);
    int status = 0;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    ASSERT_TRUE(WIFSIGNALED(status)) << "it ended by itself with " << WEXITSTATUS(status);

    auto log = Log::open(*folder_, kOnRealFiles);
    ASSERT_TRUE(log) << log.error().text;
    EXPECT_GE((*log)->last(), confirmed);
    EXPECT_LE((*log)->last(), confirmed + 1);
    EXPECT_EQ(listing(**log).find("changed"), std::string::npos);
    confirmed = (*log)->last();
  }
}

}  // namespace
}  // namespace flurm::wal
