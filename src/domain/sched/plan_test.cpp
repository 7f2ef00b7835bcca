// sched/plan_test.cpp — what starts, where, and what the others are told, in small scenarios.
#include "sched/types/plan.hpp"

#include <gtest/gtest.h>

#include "sched/testing/world.hpp"

namespace flurm::sched::test {
namespace {

using model::JobReason;

class PlanTest : public testing::Test {
 protected:
  PlanTest() {
    w.nodes("n[1-4]", 2, 4, 1);
    w.partition("debug", "n[1-4]");
  }
  JobReason reason(JobId id) const { return w.view.pending.find(id.v)->reason; }
  World w;
};

TEST_F(PlanTest, FirstJobTakesTheFirstNodesCores) {
  w.submit(job().tasks(2));
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  const Placement& start = plan.starts[0];
  EXPECT_EQ(start.partition, "debug");
  ASSERT_EQ(start.shares.size(), 1u);
  EXPECT_EQ(start.shares[0].node, 0u);
  EXPECT_EQ(start.shares[0].cpus, 2);
  EXPECT_EQ(start.shares[0].memory_mib, 200u);
  EXPECT_EQ(start.shares[0].cores, std::vector<std::uint64_t>{0b00010001});  // one core of each socket
}

TEST_F(PlanTest, TheFirstThatDoesNotFitWaitsForResourcesTheOthersForPriority) {
  w.submit(job().nodes(4).exclusive());
  w.step();
  const JobId second = w.submit(job().tasks(8)), third = w.submit(job());
  w.step();
  EXPECT_EQ(reason(second), JobReason::resources);
  EXPECT_EQ(reason(third), JobReason::priority);
  EXPECT_TRUE(w.plan().waiting.empty()) << "nothing new to say";
}

TEST_F(PlanTest, many_jobs_are_told_some_at_a_time) {
  w.partition("closed", "n[1-4]").state_up = model::partition_state::down;
  w.submit(job().nodes(4).exclusive());
  w.step();
  std::vector<JobId> open, closed;
  for (int i = 0; i < 4; ++i) {
    open.push_back(w.submit(job()));
    closed.push_back(w.submit(job().in("closed")));
  }
  w.limits.waiting_max = 3;
  Planner planner;
  for (const std::size_t told : {3U, 3U, 2U, 0U}) {
    const Plan plan = planner.plan(w.view, w.limits, w.now);
    EXPECT_EQ(plan.waiting.size(), told);
    w.apply(plan);
  }
  EXPECT_EQ(reason(open.back()), JobReason::priority);
  for (const JobId id : closed) EXPECT_EQ(reason(id), JobReason::part_down);
}

constexpr int kDeepQueue = 100'001;

TEST_F(PlanTest, a_deep_queue_keeps_nobody_from_other_nodes) {
  w.nodes("m1", 2, 4, 1);
  w.partition("other", "m1");
  w.submit(job().nodes(4).exclusive());
  w.step();
  JobId deep;
  for (int i = 0; i < kDeepQueue; ++i) deep = w.submit(job());
  const JobId last = w.submit(job().in("other"));
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, last);
  EXPECT_EQ(reason(deep), JobReason::priority);
}

TEST_F(PlanTest, a_deep_queue_of_jobs_that_cannot_start_keeps_nobody_from_its_nodes) {
  w.submit(job().licenses("licb:4"));
  w.step();
  for (int i = 0; i < kDeepQueue; ++i) w.submit(job().licenses("licb:1"));
  const JobId last = w.submit(job());
  const Plan plan = w.plan();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, last);
}

TEST_F(PlanTest, a_pass_that_has_started_enough_leaves_the_rest_to_the_next) {
  w.nodes("m[1-40]", 2, 4, 1);
  w.partition("wide", "m[1-40]");
  for (int i = 0; i < 300; ++i) w.submit(job().in("wide"));
  w.limits.starts_max = 1;
  const std::size_t first = w.step().starts.size();
  EXPECT_LT(first, 300u);
  EXPECT_EQ(first + w.step().starts.size(), 300u);
}

TEST_F(PlanTest, a_closed_partition_is_news_only_when_the_job_may_begin) {
  w.partition("closed", "n[1-4]").state_up = model::partition_state::down;
  JobSpec later = job().in("closed");
  later.request.begin_time = w.now + 60;
  const JobId id = w.submit(std::move(later));
  Planner planner;
  EXPECT_TRUE(planner.plan(w.view, w.limits, w.now).waiting.empty()) << "the state would refuse it, pass after pass";
  w.apply(planner.plan(w.view, w.limits, w.now + 60));
  EXPECT_EQ(reason(id), JobReason::part_down);
}

TEST_F(PlanTest, PriorityComesBeforeSubmitOrder) {
  const JobId low = w.submit(job().nodes(4).exclusive());
  const JobId high = w.submit(job().nodes(4).exclusive().at_priority(2000));
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, high);
  EXPECT_EQ(reason(low), JobReason::resources);
}

TEST_F(PlanTest, ArrayTasksStartOneByOneUpToTheirLimit) {
  const JobId array = w.submit(job().tasks_of_array("1-100", 3));
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 3u);
  EXPECT_EQ(plan.starts[0].task, 1u);
  EXPECT_EQ(plan.starts[2].task, 3u);
  EXPECT_EQ(reason(array), JobReason::array_task_limit);
}

TEST_F(PlanTest, tasks_with_their_own_records_start_by_index_although_the_last_has_the_id_of_the_array) {
  const JobId last = w.submit(job()), first = w.submit(job());
  for (const JobId id : {last, first}) {
    auto task = std::make_shared<model::Job>(*w.view.pending.find(id.v));
    task->array = model::ArrayPart{.array_job = last, .task = id == first ? 1U : 2U, .max_running = 1};
    w.view.pending.set(id.v, task);
  }
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, first);
}

TEST(Plan, a_node_of_wide_cores_leaves_one_of_narrow_cores_its_part) {
  for (const std::uint16_t cr_type : {0x14, 0x12}) {
    World w;
    w.view.settings.cr_type = cr_type;
    w.add_node("n1", 1, 1, 1);
    w.add_node("n2", 1, 1, 1).flags |= model::node_flag::drain;  // the two others do not lie side by side
    w.add_node("n3", 2, 4, 2);
    w.partition("debug", "n[1-3]");
    w.submit(job().tasks(4).nodes(2));
    EXPECT_EQ(w.step().starts.size(), 1u) << cr_type;
  }
}

TEST_F(PlanTest, LicensesAreCounted) {
  w.submit(job().licenses("lica:6"));
  const JobId second = w.submit(job().licenses("lica:3"));
  w.step();
  EXPECT_EQ(reason(second), JobReason::licenses);
}

TEST_F(PlanTest, NodesThatAreDownAreNamed) {
  w.change_node("n2", [](model::Node& node) { node.base = model::NodeBase::down; });
  const JobId id = w.submit(job().on("n2"));
  w.step();
  EXPECT_EQ(reason(id), JobReason::node_not_avail);
  EXPECT_EQ(w.view.pending.find(id.v)->state_desc, "ReqNodeNotAvail, UnavailableNodes:n2");
}

TEST_F(PlanTest, BackfillStartsWhatEndsInTime) {
  w.submit(job().nodes(3).exclusive().minutes(60));
  w.step();
  const JobId wide = w.submit(job().nodes(4).exclusive());
  const JobId fits = w.submit(job().minutes(60)), too_long = w.submit(job().minutes(61));
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, fits);
  const model::Job& waits = *w.view.pending.find(wide.v);
  EXPECT_EQ(waits.start_time, w.now + 3600);
  EXPECT_EQ(waits.sched_nodes, "n[1-4]");
  EXPECT_EQ(w.view.pending.find(too_long.v)->start_time, w.now + 2 * 3600);
  EXPECT_EQ(reason(too_long), JobReason::priority);
}

TEST_F(PlanTest, a_place_that_is_free_in_days_is_kept_too) {
  constexpr std::uint32_t kDay = 24 * 60;
  w.submit(job().on("n1").exclusive().minutes(3 * kDay));
  w.step();
  const JobId first = w.submit(job().nodes(4).exclusive());
  const JobId longer = w.submit(job().minutes(4 * kDay)), shorter = w.submit(job().minutes(2 * kDay));
  w.step();
  EXPECT_EQ(w.view.pending.find(first.v)->start_time, w.now + 3 * kDay * 60);
  EXPECT_TRUE(w.view.pending.find(longer.v));
  EXPECT_FALSE(w.view.pending.find(shorter.v));
}

TEST_F(PlanTest, a_job_gives_up_time_to_begin_earlier) {
  w.submit(job().on("n1").exclusive().minutes(30));
  w.step();
  w.submit(job().nodes(4).exclusive());
  const JobId asks_more = w.submit(job().minutes(60).at_least_minutes(31));
  w.submit(job().minutes(60).at_least_minutes(10));
  const JobId deadline = w.submit(job().minutes(60).at_least_minutes(10));
  auto changed = std::make_shared<model::Job>(*w.view.pending.find(deadline.v));
  auto request = std::make_shared<model::JobRequest>(*changed->request);
  request->deadline = w.now + 7200;
  changed->request = request;
  w.view.pending.set(deadline.v, changed);
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].time_limit, 30u) << "as long as it delays nobody";
  EXPECT_TRUE(w.view.pending.find(asks_more.v));
}

TEST_F(PlanTest, nobody_waits_behind_who_waits_for_a_job_without_a_limit) {
  w.submit(job().on("n1").exclusive().minutes(kInfinite32));
  w.step();
  const TimeS began = w.now;
  w.now = w.now + 600;
  const JobId first = w.submit(job().nodes(4).exclusive());
  const JobId endless = w.submit(job().minutes(kInfinite32)), limited = w.submit(job().minutes(10));
  w.step();
  EXPECT_EQ(w.view.pending.find(first.v)->start_time, began + 365 * 24 * 3600);
  EXPECT_FALSE(w.view.pending.find(endless.v));
  EXPECT_FALSE(w.view.pending.find(limited.v));
}

TEST_F(PlanTest, a_job_that_runs_for_a_year_changes_nothing_for_other_nodes) {
  w.submit(job().on("n1").minutes(kInfinite32));
  w.step();
  w.now = w.now + 400 * 24 * 3600;
  w.submit(job().on("n2").exclusive().minutes(60));
  w.step();
  w.submit(job().on("n2").exclusive().minutes(60));
  const JobId longer = w.submit(job().on("n2,n3").nodes(2).minutes(60)), behind = w.submit(job().on("n3").minutes(200));
  w.step();
  EXPECT_EQ(w.view.pending.find(longer.v)->start_time, w.now + 2 * 3600);
  EXPECT_TRUE(w.view.pending.find(behind.v));
}

TEST_F(PlanTest, WithoutBackfillTheQueueIsStrict) {
  w.view.settings.backfill = false;
  w.submit(job().nodes(3).exclusive());
  w.step();
  w.submit(job().nodes(4).exclusive());
  w.submit(job().minutes(1));
  EXPECT_TRUE(w.step().starts.empty());
}

TEST_F(PlanTest, AJobThatWaitsForItsNodesLeavesTheOthers) {
  w.submit(job().on("n1").exclusive());
  w.step();
  const JobId waits = w.submit(job().on("n1"));
  const JobId other = w.submit(job());
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].job, other);
  EXPECT_EQ(reason(waits), JobReason::resources);
}

TEST_F(PlanTest, NodesStayHeldWhileAJobIsCleanedUp) {
  const JobId first = w.submit(job().nodes(4).exclusive());
  w.step();
  auto completing = std::make_shared<model::Job>(*w.view.active.find(first.v));
  completing->state = {model::JobBase::complete, model::job_flag::completing};
  completing->completing_nodes = {1, 2};
  w.view.active.set(first.v, completing);
  w.submit(job().nodes(2).exclusive());
  const Plan plan = w.step();
  ASSERT_EQ(plan.starts.size(), 1u);
  EXPECT_EQ(plan.starts[0].shares[0].node, 0u);
  EXPECT_EQ(plan.starts[0].shares[1].node, 3u);
}

TEST_F(PlanTest, TellsOfExpectedStartsOnlyWhenAsked) {
  w.submit(job().nodes(4).exclusive());
  w.step();
  w.limits.report_starts = false;
  w.submit(job());
  ASSERT_EQ(w.step().waiting.size(), 1u) << "the reason is news";
  EXPECT_TRUE(w.step().waiting.empty());
  w.limits.report_starts = true;
  const Plan plan = w.step();
  ASSERT_EQ(plan.waiting.size(), 1u);
  EXPECT_EQ(plan.waiting[0].expected_start, w.now + 3600);
}

TEST_F(PlanTest, APassWithoutBackfillStartsOnlyWhatPassesNobody) {
  w.nodes("m1", 2, 4, 1);
  w.partition("other", "m1");
  w.submit(job().on("n1").exclusive().minutes(30));
  w.step();
  w.submit(job().nodes(2).on("n[1-2]").exclusive().at_priority(2000));
  const JobId passing = w.submit(job().minutes(10)), apart = w.submit(job().in("other"));
  w.limits.backfills_now = false;
  const Plan quick = w.step();
  ASSERT_EQ(quick.starts.size(), 1u);
  EXPECT_EQ(quick.starts[0].job, apart);
  w.limits.backfills_now = true;
  const Plan full = w.step();
  ASSERT_EQ(full.starts.size(), 1u);
  EXPECT_EQ(full.starts[0].job, passing);
}

TEST_F(PlanTest, ForecastIsThePlansAnswer) {
  w.submit(job().nodes(4).exclusive().minutes(30));
  w.step();
  model::Job asked;
  asked.id = {4000};
  asked.priority = 1;
  asked.partition = "debug";
  asked.time_limit = 10;
  asked.request = std::make_shared<const model::JobRequest>(job().tasks(3).request);
  const auto forecast = sched::forecast(w.view, w.limits, asked, w.now);
  ASSERT_TRUE(forecast);
  EXPECT_EQ(forecast->start, w.now + 1800);
  EXPECT_EQ(forecast->nodes, "n1");
  EXPECT_EQ(forecast->cpus, 3u);
}

TEST_F(PlanTest, ForecastEstimatesWhatItDoesNotPlan) {
  w.nodes("m1", 2, 4, 1);
  w.partition("other", "m1");
  w.submit(job().nodes(4).exclusive().minutes(30));
  w.step();
  for (int i = 0; i < 20; ++i) w.submit(job().in("other").exclusive().minutes(600).at_priority(2000));
  for (int i = 0; i < 40; ++i) w.submit(job().nodes(1).exclusive().minutes(60));
  for (int i = 0; i < 20; ++i) w.submit(job().nodes(1).exclusive().minutes(60).at_priority(1));
  model::Job asked;
  asked.id = {4000};
  asked.priority = 500;
  asked.partition = "debug";
  asked.time_limit = 10;
  asked.request = std::make_shared<const model::JobRequest>(job().nodes(4).exclusive().request);
  const auto minutes_with = [&](std::uint32_t places) {
    w.limits.options.bf_max_job_part = places;
    return (sched::forecast(w.view, w.limits, asked, w.now).value().start - w.now) / 60;
  };
  EXPECT_EQ(minutes_with(100), 30 + 600) << "all planned";
  EXPECT_EQ(minutes_with(40), 30 + 600) << "all that count planned";
  EXPECT_EQ(minutes_with(8), 30 + 600);
  EXPECT_EQ(minutes_with(9), 30 + 180 + 31 * 15) << "the ninth has an hour to itself";
  w.submit(job().nodes(1).exclusive().licenses("lica:9"));
  EXPECT_EQ(minutes_with(8), 30 + 600) << "without the one that waits for something else";
}

TEST_F(PlanTest, LimitsOfAPartitionGiveSlurmsErrors) {
  model::Partition& debug = w.partition("small", "n[1-2]");
  debug.max_time = 90;
  debug.max_nodes = 1;
  debug.max_mem_per_cpu = 1000;
  const auto errc = [&](const JobSpec& spec) {
    const auto result = within_limits(w.view, spec.request, debug);
    return result ? Errc::success : result.error().code;
  };
  EXPECT_EQ(errc(job().tasks(8)), Errc::success);
  EXPECT_EQ(errc(job().tasks(33)), Errc::too_many_requested_cpus);
  EXPECT_EQ(errc(job().nodes(2)), Errc::invalid_node_count);
  EXPECT_EQ(errc(job().minutes(91)), Errc::invalid_time_limit);
  EXPECT_EQ(errc(job().on("n3")), Errc::requested_nodes_not_in_partition);
  EXPECT_EQ(errc(job().memory(1001)), Errc::invalid_task_memory);
  debug.state_up = model::partition_state::down;  // asks for nothing while it starts no jobs
  EXPECT_EQ(errc(job().minutes(91)), Errc::success);
}

TEST_F(PlanTest, PreferredFeaturesComeFirst) {
  for (const char* name : {"n3", "n4"})
    w.change_node(name, [](model::Node& node) { node.features_active = node.config.features = "fast"; });
  JobSpec wish = job().tasks(8);
  wish.request.prefer = "fast";
  for (const char* node : {"n3", "n4", "n1"}) {
    w.submit(wish);
    const Plan plan = w.step();
    ASSERT_EQ(plan.starts.size(), 1u) << node;
    EXPECT_EQ(w.view.nodes.find(plan.starts[0].shares[0].node)->config.name, node);
    EXPECT_EQ(plan.starts[0].preferred, std::string(node) != "n1");
  }
  wish.request.num_tasks = wish.request.min_cpus = 20;
  const model::Partition& debug = *w.view.partitions[0];
  EXPECT_EQ(can_ever_run(w.view, wish.request, debug).error().code, Errc::requested_node_config_unavailable)
      << "16 CPUs have the feature";
  w.view.settings.ignore_prefer_validation = true;
  EXPECT_TRUE(can_ever_run(w.view, wish.request, debug));
  wish.request.prefer = "none";
  EXPECT_TRUE(can_ever_run(w.view, wish.request, debug));
  w.view.settings.ignore_prefer_validation = false;
  EXPECT_EQ(can_ever_run(w.view, wish.request, debug).error().code, Errc::invalid_prefer);
}

/// What sched::can_ever_run() lets pass may break a limit: the job waits, and this says why.
TEST_F(PlanTest, AJobOverALimitWaits) {
  model::Partition& debug = *std::const_pointer_cast<model::Partition>(w.view.partitions[0]);
  debug.max_time = 90;
  debug.max_mem_per_cpu = 1000;
  const auto reason = [&](JobSpec spec) {
    const JobId id = w.submit(std::move(spec));
    w.step();
    return w.view.pending.find(id.v)->reason;
  };
  EXPECT_EQ(reason(job().tasks(33)), model::JobReason::part_config);
  EXPECT_EQ(reason(job().nodes(5)), model::JobReason::part_node_limit);
  EXPECT_EQ(reason(job().minutes(91)), model::JobReason::part_time_limit);
  EXPECT_EQ(reason(job().memory(1001)), model::JobReason::memory_limit);
}

TEST_F(PlanTest, CanEverRunGivesSlurmsErrors) {
  const model::Partition& debug = *w.view.partitions[0];
  const auto errc = [&](const JobSpec& spec) {
    const auto result = can_ever_run(w.view, spec.request, debug);
    return result ? Errc::success : result.error().code;
  };
  EXPECT_EQ(errc(job().tasks(32)), Errc::success);
  EXPECT_EQ(errc(job().nodes(5)), Errc::requested_node_config_unavailable);
  EXPECT_EQ(errc(job().memory(9000)), Errc::requested_node_config_unavailable);
  EXPECT_EQ(errc(job().with("nosuch")), Errc::invalid_feature);
  EXPECT_EQ(errc(job().on("n9")), Errc::invalid_node_name);
  EXPECT_EQ(errc(job().licenses("lica:9")), Errc::invalid_licenses);
}

TEST_F(PlanTest, CanEverRunSaysWhatNodesLack) {
  const model::Partition& debug = *w.view.partitions[0];
  const auto words = [&](const JobSpec& spec) {
    const auto result = can_ever_run(w.view, spec.request, debug);
    return result ? "nothing" : result.error().text;
  };
  EXPECT_EQ(words(job().cpus_per_task(9)), "CPU count per node can not be satisfied");
  EXPECT_EQ(words(job().memory(8001)), "Memory specification can not be satisfied");
  EXPECT_EQ(words(job().cpus_per_task(9).memory(8001)), "CPU count per node can not be satisfied");
  EXPECT_EQ(words(job().nodes(5)), "") << "each node is good, only they are too few";
  w.add_node("n9", 2, 16, 1).config.real_memory = 500;
  w.partition("mixed", "n[1,9]");
  const auto mixed = can_ever_run(w.view, job().cpus_per_task(9).memory(501).request, *w.view.partitions[1]);
  ASSERT_FALSE(mixed);
  EXPECT_EQ(mixed.error().text, "Memory specification can not be satisfied") << "the last node configured decides";
}

TEST(Plan, cores_left_to_the_system_are_nobodys) {
  World w;
  w.nodes("n[1-2]", 2, 2, 1);
  w.partition("debug", "n[1-2]");
  const auto with_spec = [](std::uint16_t cores) {
    JobSpec spec = job().nodes(1);
    spec.request.core_spec = cores;
    return spec;
  };
  const JobId one = w.submit(with_spec(1)), none = w.submit(with_spec(0)), third = w.submit(job().nodes(1));
  w.step();
  const auto& first = w.view.active.find(one.v)->allocation->shares.at(0);
  EXPECT_EQ(first.cores.at(0), 0b0111u);
  EXPECT_EQ(first.cpus, 4);
  EXPECT_EQ(first.memory_mib, 300u) << "for the CPUs it can use";
  EXPECT_EQ(w.view.active.find(none.v)->allocation->shares.at(0).cores.at(0), 0b1111u);
  EXPECT_TRUE(w.view.pending.find(third.v)) << "such jobs have their nodes alone";
  w.add_node("n3", 1, 2, 1).config.cpu_spec_list = "0";
  w.partition("kept", "n3");
  JobSpec takes_all = with_spec(0);
  takes_all.partition = "kept";
  const JobId all = w.submit(std::move(takes_all));
  w.step();
  EXPECT_EQ(w.view.active.find(all.v)->allocation->shares.at(0).cpus, 2) << "what the node keeps, too";
  EXPECT_FALSE(can_ever_run(w.view, with_spec(4).request, *w.view.partitions.front()));
  EXPECT_TRUE(can_ever_run(w.view, with_spec(3).request, *w.view.partitions.front()));
}

TEST(KeptPlanner, takes_the_node_that_is_on_after_each_change_of_power) {
  World w;
  w.view.settings.power.enabled = true;
  w.nodes("n[1-3]", 1, 1, 1);
  w.partition("debug", "n[1-3]");
  w.submit(job());
  Planner planner;
  for (const model::NodeId on : {2U, 0U, 1U}) {
    for (const char* name : {"n1", "n2", "n3"})
      w.change_node(name, [&](model::Node& node) {
        node.power.managed = true;
        node.flags = node.id == on ? 0 : model::node_flag::powered_down;
      });
    EXPECT_EQ(planner.plan(w.view, w.limits, w.now).starts.at(0).shares.at(0).node, on);
  }
}

}  // namespace
}  // namespace flurm::sched::test
