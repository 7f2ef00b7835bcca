// A start command: what it returns, and when.
#include "io/detach.hpp"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <functional>

namespace flurm::io {
namespace {

/// The status of a program that detaches and then does this.
int status_of(const std::function<void()>& daemon) {
  const pid_t program = fork();
  if (program == 0) {
    if (!detach()) _exit(99);
    daemon();
    _exit(7);
  }
  int status = 0;
  waitpid(program, &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

TEST(Detach, ReturnsWhenTheDaemonServes) {
  const auto begin = std::chrono::steady_clock::now();
  EXPECT_EQ(status_of([] {
              usleep(100'000);
              settle();
              sleep(2);
            }),
            0);
  const auto took = std::chrono::steady_clock::now() - begin;
  EXPECT_GE(took, std::chrono::milliseconds(100));
  EXPECT_LT(took, std::chrono::milliseconds(1900));
}

TEST(Detach, ReturnsWhatWentWrong) {
  EXPECT_EQ(status_of([] { _exit(3); }), 3);
  EXPECT_EQ(status_of([] { abort(); }), 1);
}

TEST(Detach, LeavesNobodyATerminal) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  EXPECT_EQ(status_of([&] {
              const bool unsettled = is_unsettled() && getsid(0) == getpid();
              settle();
              const char word = unsettled && !is_unsettled() ? 'y' : 'n';
              (void)!write(ends[1], &word, 1);
            }),
            0);
  char word = 0;
  EXPECT_EQ(read(ends[0], &word, 1), 1);
  EXPECT_EQ(word, 'y');
  for (const int end : ends) close(end);
}

}  // namespace
}  // namespace flurm::io
