// sched/kept_nodes_test.cpp — what a job keeps while it waits for the replacement of a failed node.
#include <gtest/gtest.h>

#include "sched/testing/world.hpp"
#include "sched/types/explain.hpp"

namespace flurm::sched::test {
namespace {

class KeptNodesTest : public testing::Test {
 protected:
  /// A job on two nodes keeps two of the four cores of n1, and the only other node is busy.
  KeptNodesTest() {
    w.nodes("n[1-2]", 1, 4, 1);
    w.partition("debug", "n[1-2]");
    busy = w.submit(job().exclusive().on("n2").minutes(600));
    w.step();
    earlier = w.submit(job().exclusive().minutes(1));
    keeper = submit_keeping({.node = 0, .cpus = 2, .cores = {3}});
  }
  JobId submit_keeping(const model::NodeShare& share) {
    const JobId id = w.submit(job().nodes(2).minutes(600));
    auto changed = std::make_shared<model::Job>(*w.view.pending.find(id.v));
    changed->recovery.emplace().kept = {.until = w.now + 300, .shares = {share}};
    w.view.pending.set(id.v, changed);
    w.view.keeping.set(id.v, changed);
    return id;
  }
  std::vector<JobId> starts_after(std::int64_t seconds) {
    w.now = w.now + seconds;
    std::vector<JobId> ids;
    for (const Placement& each : w.step().starts) ids.push_back(each.job);
    return ids;
  }
  World w;
  JobId busy, earlier, keeper;
};

TEST_F(KeptNodesTest, other_jobs_get_only_the_rest_until_the_time_is_over) {
  const JobId small = w.submit(job().minutes(1));
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1U);
  EXPECT_EQ(plan.starts[0].job, small);
  EXPECT_EQ(plan.starts[0].shares[0].cores[0] & 3, 0U);
  w.view.active.erase(small.v);
  Planner planner;
  const auto obstacles = explain(planner, w.view, w.limits, earlier, w.now).obstacles;
  EXPECT_EQ(std::ranges::count(obstacles, "It keeps resources on n1.", &Obstacle::detail), 1);
  EXPECT_TRUE(starts_after(299).empty());
  EXPECT_EQ(starts_after(1), std::vector{earlier});
}

TEST_F(KeptNodesTest, a_higher_tier_is_not_kept_out) {
  w.partition("urgent", "n[1-2]").priority_tier = 10;
  const JobId urgent = w.submit(job().in("urgent").exclusive().minutes(60));
  EXPECT_EQ(starts_after(1), std::vector{urgent});
}

TEST_F(KeptNodesTest, a_job_that_waits_for_a_limit_keeps_nothing) {
  auto changed = std::make_shared<model::Job>(*w.view.pending.find(keeper.v));
  changed->reason = model::JobReason::part_down;
  w.view.keeping.set(keeper.v, changed);
  EXPECT_EQ(starts_after(1), std::vector{earlier});
}

TEST_F(KeptNodesTest, the_job_gets_the_first_replacement) {
  w.view.active.erase(busy.v);
  EXPECT_EQ(starts_after(1), std::vector{keeper});
}

TEST_F(KeptNodesTest, two_jobs_do_not_wait_for_the_nodes_of_each_other) {
  w.view.active.erase(busy.v);
  submit_keeping({.node = 1, .cpus = 4, .cores = {15}});
  EXPECT_EQ(starts_after(1).at(0), keeper);
}

}  // namespace
}  // namespace flurm::sched::test
