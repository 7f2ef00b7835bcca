// state/jobs/rerun_test.cpp — the command of flurm rerun, and what is kept of purged tasks for it.
#include <gtest/gtest.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "fmt/format.h"
#include "recovery/rerun.hpp"
#include "state/jobs/purged_tasks.hpp"
#include "state/rules.hpp"
#include "state/world.hpp"

namespace flurm::state::test {
namespace {

RerunJobs rerun_of_tasks(JobId array, std::vector<std::uint32_t> tasks) {
  return {.job = array, .groups = {{.tasks = task_set_of(std::move(tasks))}}};
}

/// Task 1 has succeeded, 2 and 3 have exited with their numbers, and all three are purged. Task 4 is pending.
JobId array_with_purged_tasks(World& w) {
  const JobId array = w.submit_array("1-4");
  for (const std::uint32_t task : {1U, 2U, 3U}) {
    w.start(array, 0, 1, task);
    w.finish(w.state.array_task(array, task)->id, task == 1 ? 0 : task << 8);
  }
  w.now = w.now + 1000;
  w.run(Tick{});
  return array;
}

TEST(Rerun, a_purged_task_survives_a_snapshot_and_returns_with_its_id) {
  World w;
  const JobId array = array_with_purged_tasks(w);
  ASSERT_EQ(w.state.array_task(array, 2), nullptr);
  w.state = load(save(w.state)).value();
  const model::Job purged = purged_task(w.state, array, 2).value();
  EXPECT_EQ(recovery::shell_exit_code(purged.exit_code), 2U);
  ASSERT_EQ(w.run(rerun_of_tasks(array, {2, 3})).code, Errc::success);
  EXPECT_EQ(w.state.array_task(array, 2)->id, purged.id);
  EXPECT_EQ(w.at(purged.id).restart_count, 1U);
  EXPECT_FALSE(has_failed_task(w.state, array));
  const ClusterState loaded = load(save(w.state)).value();
  EXPECT_EQ(state_hash(loaded), state_hash(w.state));
  EXPECT_EQ(loaded.pending_tasks, w.state.pending_tasks);
  EXPECT_EQ(loaded.task_records, w.state.task_records);
}

TEST(Rerun, is_all_or_nothing) {
  World w;
  const JobId array = array_with_purged_tasks(w);
  for (const std::uint32_t other : {1U, 4U, 5U}) {  // succeeded, pending, unknown
    RerunJobs command = rerun_of_tasks(array, {2});
    command.groups.push_back({.tasks = task_set_of({other})});
    EXPECT_EQ(w.run(command).code, Errc::outdated);
    EXPECT_EQ(w.state.array_task(array, 2), nullptr);
    EXPECT_NE(failed_task(w.state, array, 2), nullptr);
  }
}

TEST(Rerun, a_task_that_an_earlier_release_has_purged_has_no_cause) {
  World w;
  w.go_back_to_format(first_format(Rule::keeps_failed_tasks) - 1);
  const JobId array = array_with_purged_tasks(w);
  w.use_newest_format();
  const model::Job purged = purged_task(w.state, array, 2).value();
  EXPECT_EQ(recovery::end_cause(purged), model::Outcome::none);
  EXPECT_FALSE(recovery::selects({}, purged));
  ASSERT_EQ(w.run(rerun_of_tasks(array, {2})).code, Errc::success);
  EXPECT_TRUE(model::is_released(*w.state.array_task(array, 2)));
  EXPECT_TRUE(has_failed_task(w.state, array));
}

TEST(Rerun, a_satisfied_dependency_waits_again_while_its_job_has_others) {
  World w;
  const JobId first = w.submit(), second = w.submit();
  const JobId waiter = w.submit_after(fmt::format("afterany:{}:{}", first.v, second.v));
  w.start(first);
  w.finish(first, 1 << 8);
  ASSERT_EQ(w.run(RerunJobs{.job = first, .groups = {{.jobs = {first}}}}).code, Errc::success);
  w.start(second);
  w.finish(second);
  EXPECT_EQ(w.at(waiter).reason, model::JobReason::dependency);
}

}  // namespace
}  // namespace flurm::state::test
