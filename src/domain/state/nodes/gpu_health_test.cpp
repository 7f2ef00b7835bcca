// state/nodes/gpu_health_test.cpp — drains, quarantines and checks of single GPUs, across snapshots.
#include "state/nodes/gpu_health.hpp"

#include "gtest/gtest.h"
#include "recovery/node_policy.hpp"
#include "state/edit.hpp"
#include "state/world.hpp"

namespace flurm::state {
namespace {

using model::GpuNumbers;
using GpuAction = model::NodeAction::Kind;

/// n1 has four GPUs.
struct GpuWorld : test::World {
  GpuWorld() : World(8) {
    state.settings.gres_types = "gpu";
    set_gpus(4, 4);
  }
  void set_gpus(std::uint64_t configured, std::uint64_t reported) {
    edit_node(state, 0, [&](model::Node& node) {
      node.config.gres = "gpu:" + std::to_string(configured);
      node.gres_reported = {{"gpu", "", reported, model::gres_flag::has_file, "", ""}};
    });
  }
  static model::NodeShare share(std::uint64_t mask) {
    const std::vector<std::uint64_t> devices{mask};
    return {.cpus = 1, .cores = {mask}, .gres = {{"gpu", "", model::device_count(devices), 4, devices}}};
  }
  JobId on_gpu(std::uint32_t gpu, std::uint32_t user = 1) {
    SubmitJob submit = job();
    submit.request.user_id = user;
    const JobId id = run(std::move(submit)).job;
    Schedule plan;
    plan.starts.push_back({.job = id, .partition = "all", .shares = {share(1U << gpu)}});
    run(std::move(plan));
    return id;
  }
  /// Through the stored forms of the state and the command.
  Reply stored(Command command) {
    const std::string bytes = save(state);
    state = load(bytes).value();
    EXPECT_EQ(save(state), bytes);
    return run(decode(encode({.now = now, .command = std::move(command)}, state.format)).value().command);
  }
  void quarantine(std::uint32_t max = 1) {
    for (const std::uint32_t user : {1U, 2U, 3U}) {
      for (int i = 0; i < 20; ++i) finish(on_gpu(2, user), 1 << 8);
      finish(on_gpu(0, user));
    }
    stored(ActOnNodes{.actions = {{.kind = GpuAction::quarantine_gpu, .gpu = 2, .gpu_quarantine_max = max}}});
  }
  JobId check(std::uint64_t mask = 15) {
    stored(ActOnNodes{.actions = {{.kind = GpuAction::start_check, .partition = "all", .share = share(mask)}},
                      .quarantine_max = 1,
                      .check = {.program = "/check", .minutes = 5, .quarantines = true}});
    return state.node(0)->health->check_job;
  }
  GpuNumbers away() const { return model::gpus_out_of_service(*state.node(0)); }
};

TEST(GpuHealth, a_plan_that_was_made_before_the_drain_starts_nothing_on_the_gpu) {
  GpuWorld w;
  const JobId running = w.on_gpu(1);
  EXPECT_EQ(w.stored(UpdateGpus{0, {1, 2}, true, "ECC"}).code, Errc::success);
  EXPECT_EQ(w.shown(running), "RUNNING");
  EXPECT_EQ(w.shown(w.on_gpu(2)), "PENDING");
  EXPECT_EQ(w.shown(w.on_gpu(3)), "RUNNING");
  EXPECT_EQ(w.stored(UpdateGpus{0, {2, 4}}).code, Errc::einval);
  w.stored(UpdateGpus{0, {2}});
  EXPECT_EQ(w.shown(w.on_gpu(2)), "RUNNING");
}

TEST(GpuHealth, a_released_format_knows_no_gpus) {
  GpuWorld w;
  w.go_back_to_format(21);
  JobId last;
  for (int i = 0; i < 4; ++i) w.finish(last = w.on_gpu(2), 1 << 8);
  EXPECT_EQ(w.state.attempts.of_job(last).at(0)->gpus, "");
  EXPECT_TRUE(w.state.node(0)->health->gpus.empty());
  EXPECT_TRUE(w.state.user_failures.find(1)->streaks.at(0).is_avoided);
}

TEST(GpuHealth, the_maximum_is_checked_again) {
  GpuWorld w;
  w.quarantine(0);
  EXPECT_EQ(w.away(), GpuNumbers{});
}

TEST(GpuHealth, checks_end_a_quarantine_only_twice) {
  GpuWorld w;
  for (const bool returns : {true, true, false}) {
    w.quarantine();
    EXPECT_EQ(w.away(), GpuNumbers{2});
    EXPECT_TRUE(w.state.node(0)->usable());
    w.finish(w.check());
    EXPECT_EQ(w.away().empty(), returns);
  }
  w.stored(UpdateGpus{0, {2}});
  EXPECT_EQ(w.away(), GpuNumbers{});
  EXPECT_TRUE(w.state.user_failures.find(1)->gpu_streaks.empty());
}

TEST(GpuHealth, a_failed_check_is_held_against_the_gpu_and_the_next_against_the_node) {
  GpuWorld w;
  w.quarantine();
  w.finish(w.check(), 1 << 8);
  EXPECT_TRUE(w.state.node(0)->usable());
  EXPECT_EQ(w.check().v, 0U);
  w.finish(w.check(11), 1 << 8);
  EXPECT_TRUE(recovery::is_quarantined(*w.state.node(0)));
  w.run(UpdateNodes{.nodes = {0}, .state = model::node_flag::resume});
  EXPECT_TRUE(w.state.node(0)->usable());
  EXPECT_EQ(w.away(), GpuNumbers{2});
  w.stored(RequestNodeCheck{0});
  w.finish(w.check());
  EXPECT_EQ(w.away(), GpuNumbers{});
}

TEST(GpuHealth, a_drain_outlasts_the_loss_of_a_gpu_but_not_new_numbers) {
  GpuWorld w;
  w.stored(UpdateGpus{0, {2}, true, "ECC"});
  w.set_gpus(4, 3);
  w.set_gpus(4, 4);
  EXPECT_EQ(w.away(), GpuNumbers{2});
  EXPECT_TRUE(w.state.node(0)->usable());
  w.set_gpus(3, 3);
  EXPECT_EQ(w.away(), GpuNumbers{});
  EXPECT_FALSE(w.state.node(0)->usable());
  EXPECT_EQ(w.state.node(0)->reason, "GPUs were renumbered with GPU 2 out of service");
}

TEST(GpuHealth, a_run_with_outdated_numbers_is_no_evidence_against_a_gpu) {
  GpuWorld w;
  const JobId id = w.on_gpu(1);
  w.set_gpus(3, 3);
  w.finish(id, 1 << 8);
  EXPECT_EQ(w.state.attempts.of_job(id).at(0)->gpus, "n1:1");
  EXPECT_TRUE(w.state.node(0)->health->gpus.empty());
}

}  // namespace
}  // namespace flurm::state
