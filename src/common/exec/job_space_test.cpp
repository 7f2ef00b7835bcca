// exec/job_space_test.cpp — a job's own directories: made once, entered, and gone without a trace.
#include "exec/job_space.hpp"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace flurm::exec {
namespace {

class JobSpace : public ::testing::Test {
 protected:
  void SetUp() override {
    if (geteuid() != 0 || unshare_is_refused()) GTEST_SKIP() << "needs root, and mount namespaces";
    std::string pattern = "/var/tmp/flurm-space-XXXXXX";
    folder_ = mkdtemp(pattern.data());
    space_ = {.base = folder_ + "/deep/base", .make_base = true, .directories = {"/tmp", "/dev/shm"}};
  }
  void TearDown() override {
    if (!folder_.empty()) std::filesystem::remove_all(folder_);
  }
  static bool unshare_is_refused() {
    const pid_t pid = fork();
    if (pid == 0) _exit(unshare(CLONE_NEWNS) == 0 ? 0 : 1);
    int status = 0;
    waitpid(pid, &status, 0);
    return status != 0;
  }
  /// Runs `act` in the namespace; whether it said yes.
  static bool inside(const Fd& space, bool (*act)()) {
    const pid_t pid = fork();
    if (pid == 0) _exit(setns(space.get(), CLONE_NEWNS) == 0 && act() ? 0 : 1);
    int status = 0;
    waitpid(pid, &status, 0);
    return status == 0;
  }
  std::string folder_;
  StepSpace space_;
  Identity nobody_{.uid = 65534, .gid = 65534, .gids = {}, .name = "nobody"};
};

bool writes() { return static_cast<bool>(std::ofstream("/tmp/flurm-space-test") << "x"); }
bool finds() { return std::filesystem::exists("/tmp/flurm-space-test"); }

TEST_F(JobSpace, IsMadeOnceAndShownToAllWhoEnter) {
  const auto first = open_job_space(space_, 7, nobody_);
  ASSERT_TRUE(first) << first.error().text;
  EXPECT_TRUE(inside(*first, writes));
  const auto second = open_job_space(space_, 7, nobody_);
  ASSERT_TRUE(second) << second.error().text;
  EXPECT_TRUE(inside(*second, finds));
  EXPECT_FALSE(finds());
  const auto other = open_job_space(space_, 8, nobody_);
  ASSERT_TRUE(other);
  EXPECT_FALSE(inside(*other, finds));
  EXPECT_EQ(job_spaces(space_.base).size(), 2u);
  for (const std::uint32_t job : {7u, 8u}) EXPECT_TRUE(remove_job_space(space_.base, job));
  EXPECT_TRUE(job_spaces(space_.base).empty());
}

TEST_F(JobSpace, IsMadeAnewWhereOnlyRemainsAre) {
  std::filesystem::create_directories(space_.base + "/7/.7/_tmp/old");
  const auto made = open_job_space(space_, 7, nobody_);
  ASSERT_TRUE(made) << made.error().text;
  EXPECT_FALSE(inside(*made, [] { return std::filesystem::exists("/tmp/old"); }));
  EXPECT_TRUE(remove_job_space(space_.base, 7));
}

/// Linux 6.18 numbers namespaces by processor, and keeps none that is numbered before the one where it is kept.
TEST_F(JobSpace, IsMadeWhereTheDaemonHasANamespaceOfItsOwn) {
  const int cpus = static_cast<int>(sysconf(_SC_NPROCESSORS_ONLN));
  const auto run_on = [](int cpu) {
    cpu_set_t only;
    CPU_ZERO(&only);
    CPU_SET(cpu, &only);
    return sched_setaffinity(0, sizeof only, &only) == 0;
  };
  for (int cpu = 0; cpu < cpus && cpu < 4; ++cpu) {
    const pid_t pid = fork();
    if (pid == 0) {
      const bool made = run_on(cpu) && unshare(CLONE_NEWNS) == 0 &&
                        mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 && run_on((cpu + 1) % cpus) &&
                        open_job_space(space_, static_cast<std::uint32_t>(cpu + 1), nobody_);
      for (const std::uint32_t job : job_spaces(space_.base)) (void)remove_job_space(space_.base, job);
      _exit(made ? 0 : 1);
    }
    int status = 0;
    waitpid(pid, &status, 0);
    EXPECT_EQ(status, 0) << "in a namespace made on processor " << cpu;
  }
}

TEST_F(JobSpace, IsNotThatOfARenamedDirectory) {
  std::filesystem::create_directories(space_.base + "/7/.6/kept");
  std::ofstream(space_.base + "/7/.ns").close();
  EXPECT_FALSE(has_job_space(space_.base, 7));
  EXPECT_TRUE(remove_job_space(space_.base, 7));
  EXPECT_TRUE(std::filesystem::exists(space_.base + "/7/.6/kept"));
  EXPECT_TRUE(open_job_space(space_, 7, nobody_));
  EXPECT_TRUE(remove_job_space(space_.base, 7));
}

TEST_F(JobSpace, UsesNoBackingDirectoryThatAUserPrepared) {
  const std::string other = folder_ + "/other";
  std::filesystem::create_directories(other + "/7/kept");
  ASSERT_EQ(chown((other + "/7").c_str(), nobody_.uid, nobody_.gid), 0);
  space_.mounts = {{.base = other}, {}};
  const auto made = open_job_space(space_, 7, nobody_);
  ASSERT_TRUE(made) << made.error().text;
  EXPECT_TRUE(inside(*made, writes));
  EXPECT_TRUE(std::filesystem::exists(other + "/7/_tmp/flurm-space-test"));
  EXPECT_TRUE(remove_job_space(space_.base, 7));
  EXPECT_FALSE(std::filesystem::exists(other + "/7"));
  EXPECT_TRUE(std::filesystem::exists(std::filesystem::directory_iterator(other)->path() / "kept"));
}

TEST_F(JobSpace, IsMadeOnceByStepsThatStartTogether) {
  space_.init_script = folder_ + "/init";
  ASSERT_TRUE(replace_file(space_.init_script, "#!/bin/sh\necho >> " + folder_ + "/runs\n", 0755));
  constexpr int kSteps = 6;
  for (int step = 0; step < kSteps; ++step)
    if (fork() == 0) _exit(open_job_space(space_, 7, nobody_) ? 0 : 1);
  for (int step = 0, status = 0; step < kSteps; ++step) EXPECT_TRUE(wait(&status) > 0 && status == 0);
  EXPECT_EQ(read_file(folder_ + "/runs", 100), "\n");
  EXPECT_TRUE(remove_job_space(space_.base, 7));
}

TEST_F(JobSpace, IsNotMadeWhenItsScriptFails) {
  space_.init_script = "/bin/false";
  EXPECT_FALSE(open_job_space(space_, 7, nobody_));
  EXPECT_TRUE(job_spaces(space_.base).empty());
}

}  // namespace
}  // namespace flurm::exec
