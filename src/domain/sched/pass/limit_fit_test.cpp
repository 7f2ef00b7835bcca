// sched/pass/limit_fit_test.cpp — a job starts if some choice of nodes is within its limits.
#include <gtest/gtest.h>

#include "acct/limit_reason.hpp"
#include "acct/policy.hpp"
#include "sched/testing/world.hpp"

namespace flurm::sched::test {
namespace {

/// Four nodes of 8 CPUs, and a user of account lab.
class LimitFitTest : public testing::Test {
 protected:
  LimitFitTest() {
    w.nodes("n[1-4]", 2, 4, 1);
    w.partition("debug", "n[1-4]");
    w.view.settings.enforce = model::enforce_flag::assocs | model::enforce_flag::limits;
    for (const std::uint32_t id : {1U, 2U, 4U, 5U}) books.tres.set(id, {.id = id});
  }
  JobId submit(JobSpec spec, bool is_limited = true) {
    books.set_assoc({.id = 1, .cluster = "c", .account = "root"});
    books.set_assoc(lab);
    books.set_assoc({.id = 3, .cluster = "c", .account = "lab", .user = "ann", .parent_id = 2});
    books.set_assoc({.id = 4, .cluster = "c", .account = "root", .user = "bob", .parent_id = 1});
    books.qos.set(1, qos);
    books.qos.set(2, {.id = 2, .name = "other"});
    w.view.books = std::make_shared<const acct::Books>(books);
    spec.request.user_id = is_limited ? 3 : 4;
    auto job = std::make_shared<model::Job>(*w.view.pending.find(w.submit(std::move(spec)).v));
    job->assoc = job->request->user_id;
    job->qos = is_limited ? 1 : 2;
    w.view.pending.set(job->id.v, job);
    return job->id;
  }
  /// The job's nodes after a pass, or nothing.
  std::string place(JobSpec spec, bool is_limited = true) {
    const JobId id = submit(std::move(spec), is_limited);
    w.step();
    std::string nodes;
    if (const model::Job* job = w.view.active.find(id.v))
      for (const model::NodeShare& share : job->allocation->shares)
        nodes += (nodes.empty() ? "" : ",") + w.view.nodes.find(share.node)->config.name;
    return nodes;
  }

  World w;
  acct::Books books;
  acct::Assoc lab{.id = 2, .cluster = "c", .account = "lab", .parent_id = 1};
  acct::Qos qos{.id = 1, .name = "normal"};
};

TEST_F(LimitFitTest, each_limit_on_nodes_leads_to_the_counted_ones) {
  for (acct::TresCounts* limit : {&qos.max_tres_pu, &qos.max_tres_pa, &qos.grp_tres, &lab.limits.grp_tres}) {
    (*limit)[acct::tres_node] = 1;
    w.view.active = w.view.pending = {};
    EXPECT_EQ(place(job().on("n3")), "n3");
    EXPECT_EQ(place(job().tasks(2)), "n3");
    EXPECT_EQ(place(job().nodes(1, 3)), "n3");
    EXPECT_EQ(place(job().tasks(6)), "") << "four CPUs are left";
    limit->clear();
  }
}

TEST_F(LimitFitTest, a_wide_job_takes_only_as_many_new_nodes_as_it_needs) {
  lab.limits.grp_tres[acct::tres_node] = 3;
  EXPECT_EQ(place(job().on("n4")), "n4");
  EXPECT_EQ(place(job().nodes(2)), "n1,n4") << "although the limit has room for two new ones";
  EXPECT_EQ(place(job().nodes(3)), "n1,n2,n4");
  EXPECT_EQ(place(job().nodes(4)), "");
}

TEST_F(LimitFitTest, a_range_of_nodes_shrinks_to_what_the_limit_leaves) {
  qos.max_tres_pu[acct::tres_node] = 2;
  EXPECT_EQ(place(job().on("n3").exclusive()), "n3");
  EXPECT_EQ(place(job().nodes(1, 3)), "n1");
}

TEST_F(LimitFitTest, one_empty_node_serves_where_two_partly_used_ones_are_too_many) {
  qos.max_tres_pu[acct::tres_node] = 2;
  EXPECT_EQ(place(job().on("n3").exclusive()), "n3");
  EXPECT_EQ(place(job().on("n1").tasks(4), false), "n1");
  EXPECT_EQ(place(job().on("n2").tasks(4), false), "n2");
  w.change_node("n4", [](model::Node& node) { node.config.weight = 9; });
  EXPECT_EQ(place(job().tasks(8)), "n4");
}

TEST_F(LimitFitTest, backfill_does_the_same) {
  qos.max_tres_pu[acct::tres_node] = 1;
  EXPECT_EQ(place(job().on("n3")), "n3");
  EXPECT_EQ(place(job().nodes(4).exclusive().at_priority(2000), false), "");
  EXPECT_EQ(place(job().tasks(2).minutes(5)), "n3");
  EXPECT_EQ(place(job().tasks(2).minutes(500).at_least_minutes(5)), "n3");
}

TEST_F(LimitFitTest, a_pass_without_backfill_keeps_the_limit_that_backfill_has_found) {
  lab.limits.grp_tres[acct::tres_cpu] = 1;
  EXPECT_EQ(place(job().on("n3").minutes(600)), "n3");
  EXPECT_EQ(place(job().nodes(4).exclusive().at_priority(2000), false), "");
  const JobId limited = submit(job().minutes(5));
  for (const bool backfills : {true, false}) {
    w.limits.backfills_now = backfills;
    w.step();
    const auto reason = static_cast<std::uint32_t>(w.view.pending.find(limited.v)->reason);
    EXPECT_EQ(acct::limit_reason_name(reason), "AssocGrpCpuLimit") << backfills;
  }
}

TEST_F(LimitFitTest, a_job_preempts_on_its_counted_node) {
  w.view.settings.preempt.by = model::PreemptRule::By::partition;
  w.view.settings.preempt.mode = model::preempt_mode::cancel;
  w.partition("high", "n[1-4]").priority_tier = 10;
  qos.max_tres_pu[acct::tres_node] = 1;
  EXPECT_EQ(place(job().in("high").on("n3")), "n3");
  for (const char* node : {"n1", "n2", "n4"}) submit(job().on(node).tasks(8), false);
  const JobId beside = submit(job().on("n3").tasks(7), false);
  ASSERT_EQ(w.step().starts.size(), 4U);
  submit(job().in("high").tasks(7));
  submit(job().in("high").tasks(7));
  const Plan plan = w.plan();
  ASSERT_EQ(plan.preempted.size(), 1U);
  EXPECT_EQ(plan.preempted[0].job, beside);
}

TEST_F(LimitFitTest, an_exclusive_job_takes_a_node_that_is_small_enough) {
  w.add_node("small", 1, 4, 1).config.weight = 9;
  w.partition("mixed", "n[1-4],small");
  qos.max_tres_pj[acct::tres_cpu] = 4;
  EXPECT_EQ(place(job().in("mixed").exclusive()), "small");
  EXPECT_EQ(place(job().in("mixed").exclusive()), "");
}

TEST(PartitionList, partitions_of_one_tier_are_tried_as_listed) {
  World w;
  w.nodes("n[1-3]", 1, 4, 1);
  w.partition("paid", "n1");
  w.partition("free", "n2");
  w.partition("urgent", "n3").priority_tier = 5;
  Planner planner;
  for (const auto& [list, first] :
       {std::pair("free,paid", "free"), std::pair("paid,free", "paid"), std::pair("free,urgent", "urgent")}) {
    w.submit(job().in(list));
    const Plan plan = planner.plan(w.view, w.limits, w.now);
    ASSERT_EQ(plan.starts.size(), 1U) << list;
    EXPECT_EQ(plan.starts[0].partition, first);
    w.apply(plan);
  }
}

TEST(LayerBounds, only_a_job_that_no_choice_of_nodes_serves_is_rejected) {
  World w;
  w.nodes("n[1-6]", 1, 4, 1);
  const model::Partition& partition = w.partition("debug", "n[1-6]");
  w.view.settings.resources = {{.name = "amps",
                                .mode = model::ResourceHierarchy::Mode::per_node,
                                .layers = {{"n[1-2]", 150}, {"n[3-4]", 250}, {"n[1-5]", 1000}}}};
  const auto is_accepted = [&](JobSpec spec) {
    return can_ever_run(w.view, std::move(spec).licenses("amps:100").request, partition).has_value();
  };
  EXPECT_TRUE(is_accepted(job().nodes(4)));
  EXPECT_FALSE(is_accepted(job().nodes(5)));
  EXPECT_TRUE(is_accepted(job().tasks(16)));
  EXPECT_FALSE(is_accepted(job().tasks(17)));
  EXPECT_TRUE(is_accepted(job().nodes(2).on("n[3-4]")));
  EXPECT_FALSE(is_accepted(job().nodes(2).on("n[1-2]")));
  EXPECT_FALSE(is_accepted(job().on("n6"))) << "it is in no layer";
}

}  // namespace
}  // namespace flurm::sched::test
