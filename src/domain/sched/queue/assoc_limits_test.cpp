// sched/queue/assoc_limits_test.cpp — limits of accounting in whole passes.
#include <gtest/gtest.h>

#include "acct/limit_reason.hpp"
#include "acct/policy.hpp"
#include "sched/testing/world.hpp"

namespace flurm::sched::test {
namespace {

using model::JobReason;

class AssocLimitsTest : public testing::Test {
 protected:
  AssocLimitsTest() {
    w.nodes("n[1-4]", 2, 4, 1);
    w.partition("debug", "n[1-4]");
    w.view.settings.enforce = model::enforce_flag::assocs | model::enforce_flag::limits;
    books.set_assoc({.id = 1, .cluster = "c", .account = "root"});
    books.set_assoc({.id = 2, .cluster = "c", .account = "lab", .parent_id = 1});
    books.set_assoc({.id = 3, .cluster = "c", .account = "lab", .user = "ann", .parent_id = 2});
    books.set_assoc({.id = 4, .cluster = "c", .account = "lab", .user = "bob", .parent_id = 2});
    books.qos.set(1, {.id = 1, .name = "normal"});
    for (std::uint32_t id : {1u, 2u, 4u, 5u}) books.tres.set(id, {.id = id});
    keep();
  }
  void keep() { w.view.books = std::make_shared<const acct::Books>(books); }
  void limit(std::uint32_t id, void (*change)(acct::AssocLimits&)) {
    acct::Assoc changed = *books.assocs().find(id);
    change(changed.limits);
    books.set_assoc(std::move(changed));
    keep();
  }
  JobId submit(std::uint32_t assoc, JobSpec spec) {
    spec.request.user_id = assoc;
    const JobId id = w.submit(std::move(spec));
    auto job = std::make_shared<model::Job>(*w.view.pending.find(id.v));
    job->assoc = assoc;
    job->qos = 1;
    w.view.pending.set(id.v, job);
    return id;
  }
  std::uint32_t reason(JobId id) const { return static_cast<std::uint32_t>(w.view.pending.find(id.v)->reason); }

  World w;
  acct::Books books;
};

TEST_F(AssocLimitsTest, a_planner_with_a_memory_sees_ends_and_the_passing_of_time) {
  limit(2, [](acct::AssocLimits& l) { l.grp_tres_run_mins[acct::tres_cpu] = 150; });
  limit(4, [](acct::AssocLimits& l) { l.grp_tres[acct::tres_node] = 1; });
  Planner planner;
  const auto starts = [&] {
    const Plan plan = planner.plan(w.view, w.limits, w.now);
    w.apply(plan);
    return plan.starts.size();
  };
  const JobId first = submit(3, job());
  for (int i = 0; i < 3; ++i) submit(3, job());
  EXPECT_EQ(starts(), 2u);
  EXPECT_EQ(starts(), 0u);
  w.now = w.now + 15 * 60;
  EXPECT_EQ(starts(), 1u) << "45 minutes are left of each";
  w.finish(first);
  EXPECT_EQ(starts(), 0u);
  w.now = w.now + 8 * 60;
  EXPECT_EQ(starts(), 1u) << "37 and 52 minutes";

  limit(2, [](acct::AssocLimits& l) { l.grp_tres_run_mins.clear(); });
  const JobId here = submit(4, job().on("n2")), beside = submit(4, job().on("n2"));
  EXPECT_EQ(starts(), 2u) << "one node";
  submit(4, job().on("n3"));
  w.finish(here);
  EXPECT_EQ(starts(), 0u);
  w.finish(beside);
  EXPECT_EQ(starts(), 1u);
}

TEST_F(AssocLimitsTest, a_pass_counts_what_it_starts) {
  limit(2, [](acct::AssocLimits& l) { l.grp_jobs = 3; });
  const JobId array = submit(3, job().tasks_of_array("1-10"));
  EXPECT_EQ(w.step().starts.size(), 3u);
  EXPECT_EQ(reason(array), acct::reason_assoc_grp_jobs);
  EXPECT_TRUE(w.step().starts.empty()) << "they run";
}

TEST_F(AssocLimitsTest, with_assoc_limit_stop_nothing_starts_past_a_job_that_a_limit_stops) {
  limit(3, [](acct::AssocLimits& l) { l.grp_jobs = 1; });
  w.partition("other", "n[1-4]");
  w.limits.stops_at_limits = true;
  const JobId before = submit(4, job().at_priority(3000)), first = submit(3, job().at_priority(2000)),
              stopped = submit(3, job().at_priority(1500)), behind = submit(4, job()),
              elsewhere = submit(4, job().in("other"));
  EXPECT_EQ(w.step().starts.size(), 3u);
  for (const JobId id : {before, first, elsewhere}) EXPECT_FALSE(w.view.pending.find(id.v)) << id.v;
  EXPECT_EQ(reason(stopped), acct::reason_assoc_grp_jobs);
  EXPECT_EQ(reason(behind), static_cast<std::uint32_t>(JobReason::priority));
  w.limits.stops_at_limits = false;
  EXPECT_EQ(w.step().starts.size(), 1u);
}

TEST_F(AssocLimitsTest, a_job_waits_for_the_qos_that_its_association_has_lost) {
  w.view.settings.enforce |= model::enforce_flag::qos;
  const auto may_use = [&](std::vector<std::uint32_t> qos) {
    acct::Assoc own = *books.assocs().find(3);
    own.qos = std::move(qos);
    books.set_assoc(std::move(own));
    keep();
  };
  may_use({2});
  const JobId id = submit(3, job()), given = submit(3, job());
  auto by_operator = std::make_shared<model::Job>(*w.view.pending.find(given.v));
  by_operator->qos_by_operator = true;
  w.view.pending.set(given.v, by_operator);
  EXPECT_EQ(w.step().starts.size(), 1u);
  EXPECT_FALSE(w.view.pending.find(given.v));
  EXPECT_EQ(reason(id), static_cast<std::uint32_t>(JobReason::invalid_qos));
  may_use({1, 2});
  EXPECT_EQ(w.step().starts.size(), 1u);
}

TEST_F(AssocLimitsTest, below_the_threshold_of_priority_a_job_keeps_nobody_waiting) {
  w.view.settings.backfill = false;
  submit(4, job().nodes(4).exclusive());
  w.step();
  w.view.active.for_each([&](std::uint64_t, const auto& one) {
    auto half = std::make_shared<model::Job>(*one);
    auto allocation = std::make_shared<model::Allocation>(*one->allocation);
    allocation->shares.resize(2);
    half->allocation = allocation;
    w.view.active.set(half->id.v, half);
    return false;
  });
  const JobId wide = submit(3, job().nodes(3).exclusive().at_priority(1500));
  const JobId small = submit(4, job().nodes(1).exclusive());
  limit(3, [](acct::AssocLimits& l) { l.min_prio_thresh = 1500; });
  EXPECT_TRUE(w.plan().starts.empty()) << "at the threshold others wait behind it";
  limit(3, [](acct::AssocLimits& l) { l.min_prio_thresh = 1501; });
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, small);
  (void)wide;
}

TEST_F(AssocLimitsTest, a_job_that_a_limit_stops_reserves_nothing) {
  w.view.settings.backfill = false;
  submit(4, job().nodes(2).exclusive());
  w.step();
  limit(3, [](acct::AssocLimits& l) { l.grp_tres = {{acct::tres_node, 2}}; });
  const JobId wide = submit(3, job().nodes(3).exclusive().at_priority(1500));
  const JobId small = submit(4, job().nodes(1).exclusive());
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, small);
  EXPECT_EQ(reason(wide), acct::limit_reason(acct::TresLimit::assoc_grp, acct::tres_node, "node"));
}

TEST_F(AssocLimitsTest, a_limit_narrows_a_range_of_nodes) {
  limit(2, [](acct::AssocLimits& l) { l.grp_tres = {{acct::tres_node, 2}}; });
  submit(3, job().nodes(1, 4).exclusive());
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].shares.size(), 2u);
  const JobId wide = submit(3, job().nodes(3, 4));
  w.step();
  EXPECT_EQ(reason(wide), acct::limit_reason(acct::TresLimit::assoc_grp, acct::tres_node, "node"));
}

TEST_F(AssocLimitsTest, a_qos_may_ask_for_a_fair_share) {
  books.qos.set(
      1,
      {.id = 1, .name = "normal", .flags = acct::qos_flag::enforce_usage_thres, .usage_factor = 1, .usage_thres = 2});
  keep();
  const JobId id = submit(3, job());
  EXPECT_TRUE(w.step().starts.empty()) << "nobody has twice his share";
  EXPECT_EQ(reason(id), static_cast<std::uint32_t>(JobReason::qos_usage_threshold));
  books.qos.set(1, {.id = 1, .name = "normal", .flags = acct::qos_flag::enforce_usage_thres, .usage_thres = 0});
  keep();
  EXPECT_EQ(w.step().starts.size(), 1u);
}

TEST_F(AssocLimitsTest, one_that_is_over_its_limit_holds_nobody_back) {
  limit(3, [](acct::AssocLimits& l) { l.max_tres_pj = {{1, 4}}; });
  const JobId big = submit(3, job().tasks(8).at_priority(2000));
  const JobId other = submit(4, job().tasks(8));
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, other);
  EXPECT_EQ(reason(big), acct::limit_reason(acct::TresLimit::assoc_max_job, 1, "cpu"));
}

TEST_F(AssocLimitsTest, backfill_does_not_overstep_a_limit) {
  limit(4, [](acct::AssocLimits& l) { l.max_jobs = 1; });
  submit(3, job().nodes(3).exclusive().minutes(100));
  w.step();
  submit(3, job().nodes(4).exclusive().at_priority(2000));
  const JobId first = submit(4, job().minutes(5)), second = submit(4, job().minutes(5));
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, first);
  EXPECT_EQ(reason(second), acct::reason_assoc_max_jobs);
}

TEST_F(AssocLimitsTest, a_qos_may_free_a_job_of_the_partitions_time_limit) {
  auto partition = std::make_shared<model::Partition>(*w.view.partitions.front());
  partition->max_time = 30;
  w.view.partitions = {partition};
  const JobId id = submit(3, job().minutes(60));
  w.step();
  EXPECT_EQ(reason(id), static_cast<std::uint32_t>(JobReason::part_time_limit));
  books.qos.set(1, {.id = 1, .name = "normal", .flags = acct::qos_flag::part_time_limit});
  keep();
  EXPECT_EQ(w.step().starts.size(), 1u);
}

TEST_F(AssocLimitsTest, a_qos_may_free_a_job_of_the_partitions_node_limits) {
  auto partition = std::make_shared<model::Partition>(*w.view.partitions.front());
  partition->min_nodes = partition->max_nodes = 2;
  w.view.partitions = {partition};
  for (const auto& [flag, nodes] :
       {std::pair(acct::qos_flag::part_min_node, 1u), {acct::qos_flag::part_max_node, 3u}}) {
    submit(3, job().nodes(nodes, nodes));
    EXPECT_TRUE(w.step().starts.empty());
    books.qos.set(1, {.id = 1, .name = "normal", .flags = flag});
    keep();
    EXPECT_EQ(w.step().starts.at(0).shares.size(), nodes);
  }
}

TEST_F(AssocLimitsTest, no_reserve_lets_later_jobs_delay_a_job) {
  submit(3, job().exclusive());
  w.step();
  submit(3, job().nodes(4, 4).exclusive());
  submit(3, job().minutes(600));
  EXPECT_TRUE(w.step().starts.empty());
  books.qos.set(1, {.id = 1, .name = "normal", .flags = acct::qos_flag::no_reserve});
  keep();
  EXPECT_EQ(w.step().starts.size(), 1u);
}

TEST_F(AssocLimitsTest, usage_factor_safe_scales_the_time_limit) {
  w.view.settings.enforce |= model::enforce_flag::safe;
  books.qos.set(1, {.id = 1, .name = "normal", .flags = acct::qos_flag::usage_factor_safe, .usage_factor = 2});
  limit(2, [](acct::AssocLimits& l) { l.grp_tres_mins[acct::tres_cpu] = 100; });
  submit(3, job().minutes(60));
  EXPECT_TRUE(w.step().starts.empty());
  books.qos.set(1, {.id = 1, .name = "normal", .usage_factor = 2});
  keep();
  EXPECT_EQ(w.step().starts.size(), 1u);
}

TEST_F(AssocLimitsTest, accounts_that_a_partition_does_not_take_wait) {
  auto partition = std::make_shared<model::Partition>(*w.view.partitions.front());
  partition->deny_accounts = "lab";
  w.view.partitions = {partition};
  const JobId id = submit(3, job());
  w.step();
  EXPECT_EQ(reason(id), static_cast<std::uint32_t>(JobReason::account));
  EXPECT_EQ(w.view.pending.find(id.v)->state_desc,
            "Job's account not permitted to use this partition (debug denies lab including lab)");
  EXPECT_TRUE(w.step().waiting.empty()) << "said once";
}

TEST_F(AssocLimitsTest, without_enforcement_nothing_is_in_the_way) {
  limit(2, [](acct::AssocLimits& l) { l.grp_jobs = 0; });
  w.view.settings.enforce = 0;
  submit(3, job());
  EXPECT_EQ(w.step().starts.size(), 1u);
}

}  // namespace
}  // namespace flurm::sched::test
