// sched/select/choose_test.cpp — the chosen nodes have room for all tasks of a job.
#include <gtest/gtest.h>

#include "base/slurm_releases.hpp"
#include "sched/testing/world.hpp"

namespace flurm::sched::test {
namespace {

/// The tasks that fit in the allocation of a job on all nodes of an idle cluster.
std::uint32_t task_slots(World world, JobSpec spec) {
  const std::uint32_t per_task = spec.request.cpus_per_task;
  world.submit(std::move(spec));
  const Plan plan = world.plan();
  std::uint32_t slots = 0;
  for (const Placement& placement : plan.starts)
    for (const model::NodeShare& share : placement.shares) slots += share.cpus / per_task;
  return slots;
}

void expect_room_for_all_tasks(std::uint16_t unit, std::uint16_t cores, std::uint16_t threads) {
  constexpr std::uint32_t kNodes = 3;
  World world;
  world.view.settings.cr_type = unit;
  world.nodes("n[1-3]", 2, cores, threads);
  world.partition("debug", "n[1-3]");
  for (std::uint16_t per_task = 1; per_task <= 7; ++per_task)
    for (std::uint32_t tasks = kNodes; tasks <= kNodes * (2U * cores * threads / per_task); ++tasks) {
      JobSpec spec = job().nodes(kNodes).tasks(tasks).cpus_per_task(per_task);
      spec.request.pn_min_cpus = per_task;
      spec.request.client_version = wire::v24_11;
      EXPECT_GE(task_slots(world, std::move(spec)), tasks)
          << "-c" << per_task << " with cr_type " << unit << " on 2:" << cores << ":" << threads;
    }
}

TEST(Choose, no_task_is_split_between_nodes) {
  for (const std::uint16_t unit : {model::cr_bit::socket, model::cr_bit::core})
    for (std::uint16_t cores = 2; cores <= 6; ++cores)
      for (std::uint16_t threads = 1; threads <= 4; threads *= 2) expect_room_for_all_tasks(unit, cores, threads);
}

}  // namespace
}  // namespace flurm::sched::test
