// sched/backfill/backfill_test.cpp — which jobs backfill plans, in which order, and what it predicts.
#include <gtest/gtest.h>

#include "sched/testing/world.hpp"
#include "sched/types/explain.hpp"

namespace flurm::sched::test {
namespace {

/// Four nodes of one core, three of which are busy for ten hours.
struct BackfillPolicy : testing::Test, World {
  BackfillPolicy() {
    nodes("n[1-4]", 1, 1, 1);
    partition("debug", "n[1-4]");
    partition("other", "n[1-4]");
    running = submit(job().nodes(3).minutes(600).of(9));
    step();
  }
  template <class Change>
  void edit(JobId id, Change change) {
    auto changed = std::make_shared<model::Job>(*view.pending.find(id.v));
    change(*changed);
    view.pending.set(id.v, std::move(changed));
  }
  /// Minutes from now; -1 if the job is not planned.
  std::int64_t start_of(JobId id) const {
    const Plan made = plan();
    if (std::ranges::count(made.starts, id, &Placement::job) != 0) return 0;
    const auto found = std::ranges::find(made.waiting, id, &Waiting::job);
    return found != made.waiting.end() && found->expected_start ? (found->expected_start - now) / 60 : -1;
  }
  void has_run(std::uint32_t user, std::uint32_t limit_min, std::uint32_t minutes) {
    view.run_history.set(
        user, std::make_shared<const model::RunHistory>(model::RunHistory{user, {{limit_min, minutes * 60}}}));
  }
  JobId submit_together(const JobSpec& first, const JobSpec& second) {
    const std::vector ids{submit(first), submit(second)};
    for (const std::uint32_t offset : {0U, 1U})
      edit(ids[offset], [&](model::Job& each) { each.het = model::HetPart{offset, ids}; });
    return ids[0];
  }
  Explanation explained(JobId id) const {
    Planner planner;
    return explain(planner, view, limits, id, now);
  }

  JobId running;
};

TEST_F(BackfillPolicy, the_budget_is_shared_and_unplanned_jobs_count_in_expected_starts) {
  limits.backfill_jobs_max = 10;
  JobId last;
  for (int i = 0; i < 30; ++i) last = submit(job().nodes(4).of(1));
  const JobId other_user = submit(job().nodes(4).of(2));
  EXPECT_EQ(plan().backfill.places, 10U);
  EXPECT_EQ(start_of(last), -1);
  EXPECT_EQ(start_of(other_user), 600 + 30 * 60);
  const Forecast estimate = explained(last).forecast.value();
  EXPECT_EQ((estimate.start - now) / 60, 600 + 29 * 60);
  EXPECT_FALSE(estimate.is_reserved);
}

TEST_F(BackfillPolicy, bf_max_job_options_exclude_jobs) {
  const auto submit_as = [&](std::uint32_t user, std::uint32_t assoc, const char* name) {
    const JobId id = submit(job().nodes(4).of(user).in(name));
    edit(id, [&](model::Job& each) { each.assoc = assoc; });
    return id;
  };
  const std::vector ids{submit_as(1, 1, "debug"), submit_as(1, 2, "debug"), submit_as(1, 1, "other"),
                        submit_as(2, 3, "debug")};
  const auto planned_with = [&](const model::BackfillOptions& options) {
    limits.options = options;
    std::string marks;
    for (const JobId id : ids) marks += start_of(id) > 0 ? 'x' : '-';
    return marks;
  };
  EXPECT_EQ(planned_with({}), "xxxx");
  EXPECT_EQ(planned_with({.bf_max_job_assoc = 1}), "xx-x");
  EXPECT_EQ(planned_with({.bf_max_job_assoc = 1, .bf_max_job_user = 1}), "xx-x");
  EXPECT_EQ(planned_with({.bf_max_job_part = 1}), "x-x-");
  EXPECT_EQ(planned_with({.bf_max_job_user_part = 1}), "x-xx");
  EXPECT_EQ(planned_with({.bf_max_job_user = 1}), "x--x");
  const JobId small = submit(job().of(1));
  EXPECT_EQ(start_of(small), -1);
  EXPECT_TRUE(explained(small).obstacles.back().text.contains("bf_max_job_"));
  EXPECT_EQ(planned_with({.bf_job_part_count_reserve = 2}), "xxx-");
  EXPECT_EQ(start_of(small), 0);
}

TEST_F(BackfillPolicy, bf_max_job_array_resv_limits_the_planned_tasks) {
  submit(job().nodes(4).tasks_of_array("1-50"));
  const JobId next = submit(job().nodes(4));
  EXPECT_EQ(start_of(next), 600 + 20 * 60);
  limits.options.bf_max_job_array_resv = 3;
  EXPECT_EQ(start_of(next), 600 + 3 * 60);
}

TEST_F(BackfillPolicy, bf_hetjob_prio_orders_by_all_components) {
  const JobId both = submit_together(job().nodes(2).at_priority(500), job().nodes(2).at_priority(900));
  for (const std::uint32_t priority : {400U, 600U, 800U}) submit(job().nodes(4).at_priority(priority));
  const auto jobs_ahead = [&](model::HetPriority rule) {
    limits.het_priority = rule;
    return (start_of(both) - 600) / 60;
  };
  EXPECT_EQ(jobs_ahead(model::HetPriority::max), 0);
  EXPECT_EQ(jobs_ahead(model::HetPriority::avg), 1);
  edit({both.v + 1}, [](model::Job& each) { each.priority = 100; });
  EXPECT_EQ(jobs_ahead(model::HetPriority::first), 2);
  EXPECT_EQ(jobs_ahead(model::HetPriority::min), 3);
}

TEST_F(BackfillPolicy, backfilled_components_do_not_share_licenses) {
  finish(running);
  submit(job().minutes(600).licenses("licb:1"));
  submit(job().nodes(4));
  EXPECT_NE(start_of(submit_together(job().licenses("licb:2"), job().licenses("licb:2"))), 0);
  EXPECT_EQ(start_of(submit_together(job().licenses("licb:2"), job().licenses("licb:1"))), 0);
}

TEST_F(BackfillPolicy, bf_allow_magnetic_slot_keeps_the_order_in_a_magnetic_reservation) {
  reserve("magnet", "n[1-4]", 0, 864'000).flags = model::resv_flag::magnetic;
  submit(job().nodes(4).of(1000));
  const JobId long_job = submit(job().minutes(700).of(1000));
  EXPECT_EQ(start_of(long_job), 0);
  limits.options.bf_allow_magnetic_slot = true;
  EXPECT_EQ(start_of(long_job), 660);
}

TEST_F(BackfillPolicy, shortest_first_goes_by_predictions_but_never_delays_the_first_job) {
  const JobId first = submit(job().nodes(4));
  const JobId slow = submit(job().minutes(300).of(1)), brief = submit(job().minutes(100).of(2));
  const JobId overestimated = submit(job().minutes(500).of(3));
  submit(job().minutes(700).of(4));
  EXPECT_EQ(start_of(slow), 0);
  limits.policy.shortest_first = true;
  EXPECT_EQ(start_of(brief), 0);
  EXPECT_EQ(start_of(slow), 100);
  has_run(3, 500, 5);
  has_run(4, 700, 1);
  EXPECT_EQ(start_of(overestimated), 0);
  EXPECT_EQ(start_of(first), 600);
  step();
  EXPECT_EQ(view.active.find(overestimated.v)->time_limit, 500U);
}

TEST_F(BackfillPolicy, shortest_first_guards_old_and_wide_jobs) {
  limits.policy = {.shortest_first = true, .guard_s = 8 * 3600};
  submit(job().nodes(3));
  const JobId wide = submit(job().nodes(4));
  now = now + 7199;
  const JobId long_job = submit(job().minutes(900));
  EXPECT_EQ(start_of(long_job), 0);
  now = now + 1;
  EXPECT_GT(start_of(long_job), start_of(wide));
}

TEST_F(BackfillPolicy, the_likely_start_goes_by_predictions) {
  submit(job().nodes(4).minutes(200).of(1));
  const JobId id = submit(job().nodes(4).of(2));
  EXPECT_FALSE(explained(id).likely_start);
  has_run(9, 600, 30);
  has_run(1, 100, 10);
  EXPECT_EQ((explained(id).forecast->start - now) / 60, 800);
  EXPECT_EQ((explained(id).likely_start - now) / 60, 30 + 20);
  now = now + 1800;
  EXPECT_EQ((explained(id).likely_start - now) / 60, 570 / 2 + 20) << "the running job is overdue";
}

TEST(RunHistory, prefers_recent_runs_with_the_same_limit) {
  model::RunHistory history;
  EXPECT_FALSE(history.predict_s(60));
  for (const auto run : {model::RunHistory::Run{60, 900}, {60, 100}, {60, 300}, {10, 150}}) history.add(run);
  EXPECT_EQ(history.predict_s(60), 200);
  EXPECT_EQ(history.predict_s(120), (1800 + 600) / 2);
  EXPECT_FALSE(history.predict_s(kInfinite32));
  for (int i = 0; i < 20; ++i) history.add({kInfinite32, 7});
  EXPECT_EQ(history.predict_s(kInfinite32), 7);
  EXPECT_FALSE(history.predict_s(60));
}

}  // namespace
}  // namespace flurm::sched::test
