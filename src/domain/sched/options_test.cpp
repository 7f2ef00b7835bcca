// sched/options_test.cpp — SchedulerParameters that change a plan, and features that take a reboot.
#include <gtest/gtest.h>

#include "sched/testing/world.hpp"

namespace flurm::sched::test {
namespace {

/// Three nodes of four cores.
struct Parameters : testing::Test, World {
  Parameters() {
    nodes("n[1-3]", 1, 4, 1);
    partition("debug", "n[1-3]");
  }
  /// Where the job starts in the next pass, and with which features to boot; "waits".
  std::string placed(JobId id) {
    for (const Placement& each : step().starts)
      if (each.job == id) return view.nodes.find(each.shares.front().node)->config.name + each.boot_features;
    return "waits";
  }
  void give_helpers() {
    view.settings.features = {.changeable = {"a", "b"}, .exclusive = {"a,b"}, .boot_users = {"0"}, .boot_time_s = 600};
    for (const std::string name : {"n1", "n2", "n3"})
      change_node(name, [&](model::Node& node) {
        node.config.features = "a,b,fixed";
        node.features_active = name == "n3" ? "b,fixed" : "a,fixed";
      });
  }
};

TEST_F(Parameters, serial_jobs_go_to_the_end_of_the_lightest_nodes) {
  view.settings.pack_serial_at_end = true;
  EXPECT_EQ(placed(submit(job())), "n3");
  EXPECT_EQ(placed(submit(job().tasks(4))), "n1");
  change_node("n3", [](model::Node& node) { node.config.weight = 2; });
  EXPECT_EQ(placed(submit(job())), "n2");
}

TEST_F(Parameters, nothing_starts_in_a_closed_partition) {
  partition("other", "n3");
  limits.closed_partitions = {"debug"};
  const JobId closed = submit(job());
  EXPECT_EQ(placed(submit(job().in("other"))), "n3");
  EXPECT_EQ(placed(closed), "waits");
  limits.closed_partitions.clear();
  EXPECT_NE(placed(closed), "waits");
}

TEST_F(Parameters, a_soft_limit_is_planned_with_and_the_hard_one_kept) {
  view.settings.time_min_as_soft_limit = true;
  ASSERT_EQ(placed(submit(job().nodes(2).exclusive().minutes(100).at_least_minutes(20))), "n1");
  const JobId wide = submit(job().nodes(3).exclusive());
  EXPECT_EQ(placed(submit(job().minutes(30))), "waits");
  EXPECT_EQ(view.pending.find(wide.v)->start_time, now + 1200);
  const JobId brief = submit(job().minutes(50).at_least_minutes(10));
  EXPECT_EQ(placed(brief), "n3");
  EXPECT_EQ(view.active.find(brief.v)->time_limit, 50U);
  finish(brief);

  Planner kept;
  kept.plan(view, limits, now);
  now = now + 1260;
  EXPECT_EQ(kept.plan(view, limits, now).waiting, plan().waiting);
  step();
  EXPECT_EQ(view.pending.find(wide.v)->start_time, now + 2340) << "half of what was left";
}

TEST_F(Parameters, soft_limits_do_not_reach_into_reservations) {
  view.settings.time_min_as_soft_limit = true;
  reserve("soon", "n[1-3]", 1800, 3600);
  EXPECT_EQ(placed(submit(job().minutes(50).at_least_minutes(10))), "waits");
}

TEST_F(Parameters, idle_nodes_are_rebooted_when_none_with_the_features_has_room) {
  give_helpers();
  EXPECT_EQ(placed(submit(job().with("b&fixed").tasks(4))), "n3");
  EXPECT_EQ(placed(submit(job().on("n1"))), "n1");
  JobSpec patient = job().with("b");
  patient.request.delay_boot = 60;
  const JobId id = submit(patient);
  EXPECT_EQ(placed(id), "waits");
  now = now + 60;
  EXPECT_EQ(placed(id), "n2b");
}

TEST_F(Parameters, other_users_wait_for_nodes_that_have_the_features) {
  give_helpers();
  EXPECT_EQ(placed(submit(job().of(7).with("b").tasks(4))), "n3");
  EXPECT_EQ(placed(submit(job().of(7).with("b"))), "waits");
  const auto code = [&](const JobSpec& spec) {
    const auto able = can_ever_run(view, spec.request, *view.partitions.front());
    return able ? Errc::success : able.error().code;
  };
  EXPECT_EQ(code(job().with("b").nodes(2)), Errc::success);
  EXPECT_EQ(code(job().with("b").nodes(2).of(7)), Errc::requested_node_config_unavailable);
  EXPECT_EQ(code(job().with("fixed&(a|b)")), Errc::success);
  for (const char* text : {"a&b", "(a|fixed)&b", "[a|b]", "a*2", "(a|a)&(a|a)&(a|a)&(a|a)&(a|a)&(a|a)&(a|a)"})
    EXPECT_EQ(code(job().with(text)), Errc::invalid_feature) << text;
}

}  // namespace
}  // namespace flurm::sched::test
