// translate/plan_parts_test.cpp — how a plan is cut into entries of the log.
#include "translate/plan_parts.hpp"

#include <string>

#include "gtest/gtest.h"
#include "state/world.hpp"

namespace flurm::ctld {
namespace {

sched::Placement on_nodes(JobId job, std::size_t nodes) {
  sched::Placement placement;
  placement.job = job;
  placement.shares.resize(nodes);
  return placement;
}

/// "1 2|3 w4": who starts, and who is told to wait, in each part.
std::string jobs_in(const std::vector<state::Schedule>& parts) {
  std::string out;
  for (const state::Schedule& part : parts) {
    for (const auto& start : part.starts) out += std::to_string(start.job.v) + " ";
    for (const auto& wait : part.waits) out += "w" + std::to_string(wait.job.v) + " ";
    out.back() = '|';
  }
  return out.substr(0, out.size() - 1);
}

TEST(PlanParts, are_filled_by_nodes_and_by_text) {
  state::test::World w;
  EXPECT_TRUE(parts_of({}, w.state).empty());
  sched::Plan plan;
  for (const std::size_t nodes : {1U, 1U, 5U, 1U}) plan.starts.push_back(on_nodes(w.submit(), nodes));
  for (int i = 0; i < 3; ++i)
    plan.waiting.push_back({.job = w.submit(),
                            .reason = {},
                            .desc = SharedText("down"),
                            .expected_start = {},
                            .sched_nodes = SharedText("n1")});
  EXPECT_EQ(jobs_in(parts_of(plan, w.state)), "1 2 3 4 w5 w6 w7");
  EXPECT_EQ(jobs_in(parts_of(plan, w.state, {.shares = 2, .text_bytes = 10})), "1 2|3|4 w5 w6|w7");
}

TEST(PlanParts, keep_a_heterogeneous_job_together) {
  state::test::World w;
  w.submit();
  w.run(state::SubmitHetJob{{w.job(), w.job(), w.job()}});
  w.submit();
  sched::Plan plan;
  for (std::uint32_t id = 1; id <= 5; ++id) plan.starts.push_back(on_nodes(JobId{id}, 1));
  EXPECT_EQ(jobs_in(parts_of(plan, w.state, {.shares = 1})), "1|2 3 4|5");
}

TEST(PlanParts, do_not_start_a_job_as_it_was_before_an_update) {
  state::test::World w;
  const JobId array = w.submit_array("0-9");
  const JobId changed = w.submit();
  const state::ClusterState planned_on = w.state;
  sched::Plan plan;
  plan.starts = {on_nodes(array, 1), on_nodes(changed, 1)};
  std::vector<state::Schedule> parts = parts_of(plan, planned_on);

  w.start(array, 0, 1, 0);  // by an earlier part
  state::UpdateJobs update;
  update.targets = {{.job = changed}};
  update.by_operator = true;
  update.exc_nodes = "n1";
  ASSERT_EQ(w.run(update).code, Errc::success);
  EXPECT_EQ(drop_outdated(parts.front(), planned_on, w.state), 1U);
  EXPECT_EQ(jobs_in(parts), std::to_string(array.v));
}

}  // namespace
}  // namespace flurm::ctld
