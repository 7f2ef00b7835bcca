// sched/backfill/waits_test.cpp — how long one job waits among floods and streams of others.
//
// The comments give the wait under slurmctld 22.05 where it is longer, apart from its backfill interval.
#include <gtest/gtest.h>

#include <functional>

#include "sched/testing/world.hpp"

namespace flurm::sched::test {
namespace {

struct Waits : testing::Test, World {
  void cluster(int count, std::uint16_t cores = 4) {
    const std::string names = "n[1-" + std::to_string(count) + "]";
    nodes(names, 1, cores, 1);
    partition("debug", names);
  }
  void flood(int count, const JobSpec& spec) {
    for (int i = 0; i < count; ++i) submit(spec);
  }
  /// Submits `spec` at that interval, and lets the stream run for `lead_min` minutes first.
  void stream(const JobSpec& spec, int every_min, int for_hours, int lead_min) {
    arrive = [=, this, begin = now] {
      const std::int64_t minute = (now - begin) / 60;
      if (minute % every_min == 0 && minute / 60 < for_hours) submit(spec);
    };
    arrive();
    for (int minute = 0; minute < lead_min; minute += kTickMin) tick();
  }
  /// Jobs run for their time limit, or for unlimited_run_s.
  void tick() {
    while (!step().starts.empty()) continue;
    now = now + std::int64_t{kTickMin} * 60;
    PersistentMap<model::Job>(view.active).for_each([&](std::uint64_t, const auto& running) {
      if ((running->end_time ? running->end_time : running->start_time + unlimited_run_s) <= now) finish(running->id);
      return true;
    });
    if (arrive) arrive();
  }
  /// At most 240.
  double hours_waited(const JobSpec& spec) {
    limits.report_starts = false;
    const JobId id = submit(spec);
    int minutes = 0;
    for (tick(); view.pending.find(id.v) && minutes < 240 * 60; tick()) minutes += kTickMin;
    return minutes / 60.0;
  }
  static JobSpec whole(std::uint32_t count) { return job().nodes(count).exclusive(); }
  static JobSpec gpus(int count) {
    JobSpec spec = job().nodes(1);
    spec.request.tres_per_node = "gres:gpu:" + std::to_string(count);
    return spec;
  }
  void gpu_stream(std::uint32_t limit_min) {
    cluster(4, 16);
    view.settings.gres_types = "gpu";
    for (const char* name : {"n1", "n2", "n3", "n4"})
      change_node(name, [](model::Node& node) {
        node.config.gres = "gpu:8";
        node.gres_reported.push_back({"gpu", "", 8, gres_flag::has_file, "", ""});
      });
    unlimited_run_s = std::int64_t{450} * 60;
    stream(gpus(1).minutes(limit_min), 15, 240, 600);
  }
  /// Like hours_waited(), but leaves the cluster as it was.
  double would_wait(const JobSpec& spec) {
    World& world = *this;
    const World saved = world;
    const double result = hours_waited(spec);
    world = saved;
    return result;
  }

  static constexpr int kTickMin = 15;
  std::int64_t unlimited_run_s = 3600;
  std::function<void()> arrive;
};

TEST_F(Waits, a_small_job_passes_a_flood) {
  cluster(4);
  for (const int more : {503, 1, 16, 2480}) {
    flood(more, job().nodes(1).tasks(3));
    EXPECT_EQ(would_wait(job().minutes(10).of(2)), 0);
    EXPECT_EQ(would_wait(job().minutes(10)), 0) << "of the same user";
  }
}

TEST_F(Waits, a_small_job_passes_arrays) {
  cluster(4);
  submit(job().nodes(1).tasks(3).tasks_of_array("1-3000"));
  EXPECT_EQ(would_wait(job().minutes(10).of(2)), 0);
  flood(30, job().nodes(1).tasks(3).tasks_of_array("1-100"));
  EXPECT_EQ(would_wait(job().minutes(10).of(2)), 0);
}

TEST_F(Waits, a_small_job_passes_a_flood_on_many_nodes) {
  cluster(32);
  flood(600, job().nodes(1).tasks(3));
  EXPECT_EQ(hours_waited(job().minutes(10).of(2)), 0);  // Slurm: 3
}

TEST_F(Waits, a_small_job_passes_a_flood_of_distinct_jobs_that_are_too_long) {
  cluster(2);
  submit(whole(1));
  submit(whole(2));
  for (std::uint32_t i = 0; i < 8000; ++i) submit(job().minutes(100 + i));
  EXPECT_EQ(hours_waited(job().minutes(10).of(2)), 0);
}

TEST_F(Waits, a_flood_does_not_affect_another_partition) {
  cluster(8);
  partition("x", "n[1-4]");
  partition("y", "n[5-8]");
  flood(1000, whole(1).in("x"));
  submit(whole(1).in("y").minutes(1200));
  submit(whole(4).in("y"));
  EXPECT_EQ(would_wait(whole(1).in("y").minutes(10)), 0);
  EXPECT_EQ(would_wait(whole(1).in("y").minutes(1300)), 21) << "the wide job keeps its reservation";
}

TEST_F(Waits, a_wide_job_among_a_stream_in_another_partition) {
  cluster(8);
  model::Partition& other = partition("other", "n[1-8]");
  stream(whole(1).in("other"), 15, 48, 60);
  EXPECT_EQ(would_wait(whole(8)), 1);
  other.priority_tier = 2;
  EXPECT_EQ(would_wait(whole(8)), 47.75) << "until the stream ends";
}

TEST_F(Waits, a_wide_job_among_long_jobs) {
  cluster(8);
  stream(whole(1).minutes(3 * 1440), 720, 60 * 24, 3 * 1440);
  EXPECT_EQ(hours_waited(whole(8)), 72);  // Slurm: 1,428
}

TEST_F(Waits, eight_gpus_among_single_ones) {
  gpu_stream(450);
  EXPECT_LE(hours_waited(gpus(8)), 7.5);
}

TEST_F(Waits, reservations_take_the_nodes_that_become_free_last) {
  cluster(4);
  submit(whole(2).on("n[3-4]").minutes(600));
  submit(whole(3));
  EXPECT_EQ(hours_waited(whole(1).minutes(720)), 0);  // Slurm: 10
  EXPECT_EQ(hours_waited(whole(1).minutes(720)), 10.75) << "the other idle node is reserved";
}

TEST_F(Waits, a_job_of_several_nodes_reserves_them_whole) {
  cluster(2, 64);
  submit(job().nodes(1).tasks(64).minutes(600));
  submit(job().nodes(2).tasks(2));
  EXPECT_EQ(hours_waited(job().minutes(720)), 10);
}

// Each of the following is tested without and with a setting.

TEST_F(Waits, bf_licenses_reserves_licenses) {
  cluster(8);
  partition("x", "n[1-4]");
  partition("y", "n[5-8]");
  stream(job().in("x").licenses("lica:1"), 15, 48, 60);
  for (const char* name : {"x", "y"}) {
    limits.options.bf_licenses = false;
    EXPECT_EQ(would_wait(job().in(name).licenses("lica:8")), 47.75);
    limits.options.bf_licenses = true;
    EXPECT_EQ(would_wait(job().in(name).licenses("lica:8")), 1);
  }
  submit(job().licenses("lica:8"));
  EXPECT_EQ(would_wait(job().licenses("lica:2").minutes(30)), 0) << "returns them in time";
  EXPECT_EQ(would_wait(job().licenses("lica:2|licb:2").minutes(300)), 0) << "takes the other kind";
  EXPECT_EQ(would_wait(job().licenses("lica:2").minutes(300)), 2);
}

TEST_F(Waits, a_starving_wide_job_is_protected_from_jobs_without_limits) {
  cluster(8);
  stream(whole(1).minutes(kInfinite32), 15, 48, 60);
  EXPECT_EQ(would_wait(whole(8)), 47.75);
  limits.policy.starvation_s = 4 * 3600;
  EXPECT_EQ(would_wait(whole(8)), 4.75);
}

TEST_F(Waits, a_starving_gpu_job_is_protected_from_jobs_without_limits) {
  gpu_stream(kInfinite32);
  EXPECT_GE(would_wait(gpus(8)), 230);
  limits.policy.starvation_s = 4 * 3600;
  EXPECT_LE(would_wait(gpus(8)), 4 + 7.5);
}

TEST_F(Waits, young_and_low_priority_jobs_reserve_nothing) {
  cluster(8);
  submit(whole(1).minutes(600));
  submit(whole(8));
  const JobSpec long_job = whole(1).minutes(720);
  EXPECT_EQ(would_wait(long_job), 11);
  limits.options = {.bf_min_prio_reserve = 1001};
  EXPECT_EQ(would_wait(long_job), 0);
  limits.options = {.bf_min_prio_reserve = 1000};
  EXPECT_EQ(would_wait(long_job), 11);
  limits.options = {.bf_min_age_reserve = 3600};
  EXPECT_EQ(would_wait(long_job), 0);
  for (int i = 0; i < 4; ++i) tick();
  EXPECT_EQ(would_wait(long_job), 10);
}

}  // namespace
}  // namespace flurm::sched::test
