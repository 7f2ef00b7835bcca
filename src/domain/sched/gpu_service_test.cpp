// sched/gpu_service_test.cpp — GPUs that are out of service, and GPUs that have failed a user's jobs.
#include <gtest/gtest.h>

#include "model/gpus.hpp"
#include "sched/testing/world.hpp"
#include "sched/types/explain.hpp"
#include "sched/types/offer.hpp"

namespace flurm::sched::test {
namespace {

using Devices = std::vector<std::string>;

/// n1 and n2 have two GPUs each, with two shards on each.
class GpuService : public testing::Test {
 protected:
  GpuService() {
    w.view.settings.gres_types = "gpu,shard";
    w.nodes("n[1-2]", 1, 8, 1);
    for (const char* name : {"n1", "n2"})
      w.change_node(name, [](model::Node& node) {
        constexpr std::uint32_t kFile = model::gres_flag::has_file;
        node.config.gres = "gpu:2,shard:4";
        node.gres_reported = {
            {"gpu", "", 2, kFile, "", ""}, {"shard", "", 2, kFile, "", ""}, {"shard", "", 2, kFile, "", ""}};
      });
    w.partition("debug", "n[1-2]");
  }
  static JobSpec with(const std::string& gres, JobSpec spec = job()) {
    spec.request.tres_per_node = "gres:" + gres;
    spec.request.user_id = 1000;
    return spec;
  }
  void drain(const std::string& name, std::uint32_t gpu) {
    auto health = std::make_shared<model::NodeHealth>();
    health->edit_gpu(gpu).stage = model::GpuHealth::Stage::drained;
    health->edit_gpu(gpu).reason = "ECC errors";
    w.change_node(name, [&](model::Node& node) { node.health = health; });
  }
  void fail_on_first_gpu(bool is_avoided = true) {
    auto user = std::make_shared<model::UserFailures>();
    user->gpu_streaks = {{.node = "n1", .last = w.now, .is_avoided = is_avoided, .newest_submission = w.now, .gpu = 0}};
    w.view.user_failures.set(1000, user);
  }
  /// Of the jobs that start after so many more seconds, sorted. The planner is kept, as in a controller.
  Devices starts(std::int64_t seconds = 0) {
    w.now = w.now + seconds;
    const Plan plan = planner.plan(w.view, w.limits, w.now);
    w.apply(plan);
    Devices devices;
    for (const Placement& each : plan.starts)
      devices.push_back(w.view.nodes.find(each.shares[0].node)->config.name + ":" +
                        model::gpu_list(model::gpu_numbers(each.shares[0].gres)));
    std::ranges::sort(devices);
    return devices;
  }
  Explanation explained(JobId id) const {
    Planner fresh;
    return explain(fresh, w.view, w.limits, id, w.now);
  }
  World w;
  Planner planner;
};

TEST_F(GpuService, no_job_gets_a_drained_gpu_until_it_is_resumed) {
  EXPECT_EQ(starts(), Devices{});
  drain("n2", 0);
  w.submit(with("gpu:1", job().tasks_of_array("1-9")));
  EXPECT_EQ(starts(), (Devices{"n1:0", "n1:1", "n2:1"}));
  w.change_node("n2", [](model::Node& node) { node.health = nullptr; });
  EXPECT_EQ(starts(), Devices{"n2:0"});
}

TEST_F(GpuService, nor_its_shards) {
  drain("n1", 0);
  w.submit(with("shard:1", job().on("n1").tasks_of_array("1-9")));
  EXPECT_EQ(starts(), (Devices{"n1:1", "n1:1"}));
}

TEST_F(GpuService, an_exclusive_job_gets_the_other_gpus) {
  drain("n1", 0);
  w.submit(job().exclusive().on("n1"));
  w.submit(job().exclusive().on("n2"));
  EXPECT_EQ(starts(), (Devices{"n1:1", "n2:0-1"}));
}

TEST_F(GpuService, nobody_is_preempted_for_a_drained_gpu) {
  w.view.settings.preempt.by = model::PreemptRule::By::partition;
  w.view.settings.preempt.mode = model::preempt_mode::cancel;
  w.partition("high", "n1").priority_tier = 10;
  w.submit(with("gpu:1", job().on("n1")));
  EXPECT_EQ(starts(), Devices{"n1:0"});
  const JobId second = w.submit(with("gpu:1", job().on("n1")));
  EXPECT_EQ(starts(), Devices{"n1:1"});
  drain("n1", 0);
  const JobId urgent = w.submit(with("gpu:1", job().in("high")));
  EXPECT_EQ(w.plan().preempted, (std::vector<Preempted>{{second, urgent, "high"}}));
}

TEST_F(GpuService, a_job_that_needs_it_says_so_and_delays_nobody) {
  drain("n1", 1);
  for (const bool backfill : {true, false}) {
    w.view.settings.backfill = backfill;
    const JobId whole = w.submit(with("gpu:2", job().on("n1").at_priority(9000)));
    w.submit(job().on("n1"));
    EXPECT_EQ(starts(), Devices{"n1:"});
    EXPECT_EQ(w.view.pending.find(whole.v)->state_desc, "ReqNodeNotAvail, UnavailableNodes:n1");
    const Obstacle obstacle = explained(whole).obstacles.at(0);
    EXPECT_EQ(obstacle.text, "Required GPUs are drained or in quarantine.");
    EXPECT_EQ(obstacle.detail, "GPU 1 of n1: ECC errors");
    EXPECT_FALSE(obstacle.is_permanent);
    w.view.pending.erase(whole.v);
  }
}

TEST_F(GpuService, where_does_not_count_it) {
  drain("n1", 1);
  const JobId id = w.submit(job());
  const model::Job smallest = *w.view.pending.find(id.v);
  w.view.pending.erase(id.v);
  const FreeResources free = Planner().offers(w.view, w.limits, {smallest}, w.now).at(0).free;
  EXPECT_EQ(free.gres_count("gpu", ""), 3U);
  EXPECT_EQ(free.gres_count("shard", ""), 6U);
}

TEST_F(GpuService, a_paused_gpu_gets_one_trial_while_the_others_work) {
  const JobId array = w.submit(with("gpu:1", job().tasks_of_array("1-9")));
  fail_on_first_gpu();
  EXPECT_EQ(starts(), (Devices{"n1:1", "n2:0", "n2:1"}));
  EXPECT_EQ(explained(array).obstacles.at(0).text,
            "The job avoids GPU 0 of n1 for now, because several jobs of its user failed there.");
  EXPECT_EQ(starts(44), Devices{});
  EXPECT_EQ(starts(1), Devices{"n1:0"});
}

TEST_F(GpuService, an_avoided_gpu_is_taken_last_and_only_by_its_user) {
  fail_on_first_gpu();
  w.submit(with("gpu:2"));
  EXPECT_EQ(starts(3600), Devices{"n2:0-1"});
  JobSpec other = with("gpu:1");
  other.request.user_id = 1001;
  w.submit(other);
  EXPECT_EQ(starts(), Devices{"n1:0"});
}

TEST_F(GpuService, an_exclusive_job_avoids_the_node_of_the_gpu) {
  fail_on_first_gpu();
  w.submit(with("gpu:1", job().exclusive().tasks_of_array("1-2")));
  EXPECT_EQ(starts(), Devices{"n2:0-1"});
}

TEST_F(GpuService, a_job_that_cannot_run_without_it_does_not_wait) {
  fail_on_first_gpu();
  w.submit(with("gpu:2", job().nodes(2)));
  EXPECT_EQ(starts(), Devices{"n1:0-1"});
}

TEST_F(GpuService, a_retry_without_another_node_gets_another_gpu) {
  const JobId id = w.submit(with("gpu:1", job().not_on("n2")));
  auto retried = std::make_shared<model::Job>(*w.view.pending.find(id.v));
  retried->recovery = model::Recovery{.retries = 1};
  w.view.pending.set(id.v, retried);
  fail_on_first_gpu(false);
  EXPECT_EQ(starts(), Devices{"n1:1"});
}

}  // namespace
}  // namespace flurm::sched::test
