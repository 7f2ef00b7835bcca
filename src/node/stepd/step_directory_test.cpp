// stepd/step_directory_test.cpp — steps of one job share a directory, which the last of them takes away.
#include "stepd/step_directory.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "exec/step_order.hpp"

namespace flurm::stepd {
namespace {

TEST(StepDirectory, a_step_begins_while_the_last_other_one_ends) {
  exec::StepLaunch launch;
  launch.directory = testing::TempDir() + "flurm-job-" + std::to_string(getpid());
  std::atomic<int> ends_left = 0;
  const std::jthread others([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      if (ends_left > 0 && rmdir(launch.directory.c_str()) == 0) --ends_left;
      usleep(20);
    }
  });
  for (int round = 0; round < 2000; ++round) {
    ends_left = 5;
    auto directory = StepDirectory::open(launch);
    ASSERT_TRUE(directory) << directory.error().text;
    directory->remove();

    const exec::StepState ordered;
    const auto written = exec::write_step_order(launch.directory, ordered);
    ASSERT_TRUE(written) << written.error().text;
    exec::remove_step_order(launch.directory, ordered.key);
  }
}

}  // namespace
}  // namespace flurm::stepd
