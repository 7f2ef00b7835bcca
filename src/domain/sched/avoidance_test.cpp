// sched/avoidance_test.cpp — nodes that have failed a user's jobs, and nodes on which an epilog runs.
#include <gtest/gtest.h>

#include "sched/testing/world.hpp"
#include "sched/types/explain.hpp"
#include "sched/types/offer.hpp"

namespace flurm::sched::test {
namespace {

using Names = std::vector<std::string>;
constexpr std::uint32_t kAnn = 1000, kBob = 1001;

class AvoidanceTest : public testing::Test {
 protected:
  AvoidanceTest() {
    w.nodes("n[1-3]", 1, 4, 1);
    w.partition("debug", "n[1-3]");
  }
  /// Ann's jobs, which were submitted up to now, have just failed on n1 again.
  void fail_on_n1(std::uint32_t pauses = 0, bool works_elsewhere = false) {
    auto user = std::make_shared<model::UserFailures>();
    user->streaks = {{.node = "n1",
                      .failures = 4 + pauses,
                      .last = w.now,
                      .is_avoided = true,
                      .pauses = pauses,
                      .newest_submission = w.now,
                      .works_elsewhere = works_elsewhere}};
    w.view.user_failures.set(kAnn, user);
  }
  JobId fill_other_nodes() {
    const JobId id = w.submit(job().of(kBob).nodes(2).exclusive().on("n[2-3]").minutes(2 * 24 * 60));
    EXPECT_EQ(w.step().starts.size(), 1U);
    return id;
  }
  void allow_preemption() {
    w.view.settings.preempt.by = model::PreemptRule::By::partition;
    w.view.settings.preempt.mode = model::preempt_mode::cancel;
    w.partition("high", "n[1-3]").priority_tier = 10;
  }
  /// The first nodes of the jobs that start after so many more seconds.
  Names starts_after(std::int64_t seconds) {
    w.now = w.now + seconds;
    Names names;
    for (const Placement& each : w.step().starts) names.push_back(w.view.nodes.find(each.shares[0].node)->config.name);
    return names;
  }
  template <class Change>
  static void change(PersistentMap<model::Job>& jobs, JobId id, Change change) {
    auto changed = std::make_shared<model::Job>(*jobs.find(id.v));
    change(*changed);
    jobs.set(id.v, changed);
  }
  Explanation explained(JobId id) const {
    Planner planner;
    return explain(planner, w.view, w.limits, id, w.now);
  }
  World w;
};

TEST_F(AvoidanceTest, other_nodes_are_preferred_also_after_the_pause) {
  fail_on_n1();
  w.submit(job().of(kAnn).exclusive());
  w.submit(job().of(kBob).exclusive());
  EXPECT_EQ(starts_after(3600), (Names{"n2", "n1"}));
}

TEST_F(AvoidanceTest, mode_off_avoids_nothing) {
  w.limits.policy.avoids_failed_nodes = false;
  fail_on_n1();
  w.submit(job().of(kAnn));
  EXPECT_EQ(starts_after(0), Names{"n1"});
}

TEST_F(AvoidanceTest, after_a_pause_one_run_tries_the_node_and_then_the_others_follow) {
  fill_other_nodes();
  w.submit(job().of(kAnn).tasks_of_array("1-9"));
  fail_on_n1(2);
  EXPECT_EQ(starts_after(179), Names{});
  EXPECT_EQ(starts_after(1), Names{"n1"});
  EXPECT_EQ(starts_after(9), Names{});
  EXPECT_EQ(starts_after(1), (Names{"n1", "n1", "n1"}));
}

TEST_F(AvoidanceTest, a_corrected_job_waits_only_for_the_first_pause) {
  fill_other_nodes();
  w.submit(job().of(kAnn));
  fail_on_n1(6);
  w.now = w.now + 5;
  const JobId corrected = w.submit(job().of(kAnn));
  EXPECT_EQ(starts_after(39), Names{});
  EXPECT_EQ(starts_after(1), Names{"n1"});
  EXPECT_TRUE(w.view.active.find(corrected.v));
}

TEST_F(AvoidanceTest, new_jobs_of_a_user_whose_jobs_work_elsewhere_get_the_long_pause) {
  fill_other_nodes();
  fail_on_n1(3, true);
  w.now = w.now + 5;
  w.submit(job().of(kAnn));
  EXPECT_EQ(starts_after(354), Names{});
  EXPECT_EQ(starts_after(1), Names{"n1"});
}

TEST_F(AvoidanceTest, a_retry_waits_for_other_nodes_only_for_its_pause) {
  fill_other_nodes();
  const JobId id = w.submit(job().of(kAnn));
  change(w.view.pending, id, [](model::Job& job) { job.recovery = model::Recovery{2, "n1"}; });
  const JobId other = w.submit(job().of(kAnn));
  EXPECT_EQ(starts_after(0), Names{"n1"});
  EXPECT_TRUE(w.view.active.find(other.v));
  EXPECT_EQ(starts_after(89), Names{});
  EXPECT_EQ(starts_after(1), Names{"n1"});
}

TEST_F(AvoidanceTest, explain_and_where_know_the_pause) {
  fill_other_nodes();
  fail_on_n1();
  const JobId id = w.submit(job().of(kAnn));
  const Explanation found = explained(id);
  ASSERT_EQ(found.obstacles.size(), 1U);
  EXPECT_TRUE(found.obstacles[0].text.starts_with("The job avoids n1")) << found.obstacles[0].text;
  EXPECT_EQ(found.obstacles[0].until, w.now + 45);
  EXPECT_EQ(found.forecast.value().start, w.now + 45);

  const model::Job smallest = *w.view.pending.find(id.v);
  w.view.pending.erase(id.v);
  EXPECT_FALSE(Planner().offers(w.view, w.limits, {smallest}, w.now).at(0).on_one_node);
  EXPECT_TRUE(Planner().offers(w.view, w.limits, {smallest}, w.now + 45).at(0).on_one_node);
}

TEST_F(AvoidanceTest, it_causes_no_preemption) {
  allow_preemption();
  fill_other_nodes();
  fail_on_n1();
  const JobId id = w.submit(job().of(kAnn).in("high"));
  EXPECT_TRUE(w.plan().preempted.empty());
  EXPECT_EQ(explained(id).obstacles.at(0).until, w.now + 45);
  EXPECT_EQ(starts_after(45), Names{"n1"});
}

TEST_F(AvoidanceTest, a_wide_job_does_not_preempt_more_for_it) {
  allow_preemption();
  w.submit(job().of(kBob).exclusive().on("n2"));
  w.submit(job().of(kBob).exclusive().on("n3"));
  w.step();
  fail_on_n1();
  w.submit(job().of(kAnn).in("high").nodes(2).exclusive());
  EXPECT_TRUE(w.plan().preempted.empty());
  w.now = w.now + 45;
  EXPECT_EQ(w.plan().preempted.size(), 1U);
}

TEST_F(AvoidanceTest, it_prevents_no_preemption_of_further_jobs) {
  allow_preemption();
  const JobId low = fill_other_nodes();
  fail_on_n1();
  w.submit(job().of(kAnn).in("high").exclusive());
  const JobId second = w.submit(job().of(kAnn).in("high").exclusive());
  EXPECT_EQ(w.plan().preempted, (std::vector<Preempted>{{low, second, "high"}}));
}

TEST_F(AvoidanceTest, only_an_epilog_closes_the_node_of_a_completing_job) {
  fill_other_nodes();
  const JobId first = w.submit(job());
  w.step();
  change(w.view.active, first, [](model::Job& job) {
    job.state = {model::JobBase::complete, model::job_flag::completing};
    job.completing_nodes = {0};
  });
  w.change_node("n1", [&](model::Node& node) { node.completing_jobs = {first}; });
  const JobId next = w.submit(job());
  EXPECT_EQ(w.plan().starts.size(), 1U);
  w.change_node("n1", [](model::Node& node) { node.may_have_epilog = true; });
  EXPECT_TRUE(w.plan().starts.empty());
  w.change_node("n1", [](model::Node& node) { node.may_have_epilog = false; });
  w.view.settings.node_epilog = true;
  EXPECT_TRUE(w.plan().starts.empty());
  EXPECT_TRUE(explained(next).obstacles.at(0).detail.ends_with("No job starts on n1 until an epilog has finished."));
  w.finish(first);
  EXPECT_EQ(starts_after(0), Names{"n1"});
}

}  // namespace
}  // namespace flurm::sched::test
