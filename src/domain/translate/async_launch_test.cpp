// translate/async_launch_test.cpp — the options of srun --async reach the nodes as those of any other step do.
#include "translate/async_launch.hpp"

#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "gtest/gtest.h"
#include "state/world.hpp"

namespace flurm::ctld {
namespace {

wire::LaunchTasks launch_with(const wire::LaunchParams& parameters) {
  state::test::World w(1);
  const JobId id = w.submit();
  w.start(id);
  const auto request = std::make_shared<model::StepRequest>();
  request->launch = codec::pack(parameters, wire::v26_05);
  const auto placement = std::make_shared<model::StepPlacement>();
  placement->num_tasks = 1;
  placement->shares.emplace_back().tasks = {0};
  return async_launch(w.state, {}, w.at(id), {.job = id, .request = request, .placement = placement, .nodes = "n1"})
      .value();
}

TEST(AsyncLaunch, passes_the_options_on) {
  const wire::LaunchParams given{.env = {"SLURM_NTASKS=9"},
                                 .container = "/bundle",
                                 .ntasks_per_core = 2,
                                 .ntasks_per_socket = 3,
                                 .buffered_stdio = true,
                                 .multi_prog = true,
                                 .slurmd_debug = 4,
                                 .parallel_debug = true,
                                 .profile = 4,
                                 .task_prolog = "/before",
                                 .task_epilog = "/after",
                                 .cpu_bind_type = cpu_bind_map,
                                 .cpu_bind = "1",
                                 .mem_bind_type = 8,
                                 .mem_bind = "0",
                                 .accel_bind_type = 2,
                                 .cpus_per_task = 5,
                                 .threads_per_core = 6,
                                 .preserve_env = true,
                                 .open_mode = 1,
                                 .acctg_freq = "7",
                                 .spank_job_env = {"SPANK_X=1"},
                                 .tres_bind = "gpu:closest",
                                 .oom_kill_step = 1};
  const auto options = [](const auto& m) {
    return std::tuple(m.env.at(0), m.container, m.ntasks_per_core, m.ntasks_per_socket, m.slurmd_debug == 4, m.profile,
                      m.task_prolog, m.task_epilog, m.cpu_bind_type, m.cpu_bind, m.mem_bind_type, m.mem_bind,
                      m.accel_bind_type, m.cpus_per_task, m.threads_per_core, m.open_mode, m.acctg_freq,
                      m.spank_job_env, m.tres_bind, int{m.oom_kill_step});
  };
  const wire::LaunchTasks launch = launch_with(given);
  EXPECT_EQ(options(launch), options(given));
  EXPECT_EQ(launch.flags,
            wire::launch_local_io | wire::launch_buffered_io | wire::launch_multi_prog | wire::launch_parallel_debug);
  EXPECT_EQ(std::ranges::count(launch_with({.env = given.env}).env, "SLURM_NTASKS=1"), 1);
}

}  // namespace
}  // namespace flurm::ctld
