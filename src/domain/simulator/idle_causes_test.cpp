// simulator/idle_causes_test.cpp — the causes of idle time, with the reasons and plans of the real scheduler.
#include "translate/idle_causes.hpp"

#include <gtest/gtest.h>

#include "acct/limit_reason.hpp"
#include "simulator/testing/history.hpp"
#include "state/format.hpp"

namespace flurm::simulator::test {
namespace {

using state::Occupancy;
using Counts = std::map<Occupancy, std::uint64_t>;
using enum Occupancy;

constexpr const char* kIdleSite =
    "ClusterName=test\nSlurmctldHost=ctl\nSelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory\n"
    "DefMemPerCPU=10\nLicenses=tool:1\nGresTypes=gpu\n"
    "NodeName=n[1-4] CPUs=4 RealMemory=1000\n"
    "NodeName=a1 CPUs=4 RealMemory=1000 Gres=gpu:a100:2\nNodeName=v1 CPUs=4 RealMemory=1000 Gres=gpu:v100:2\n"
    "PartitionName=main Nodes=n[1-4] Default=YES MaxTime=600\nPartitionName=one Nodes=n1\n"
    "PartitionName=gpu Nodes=a1,v1\n";

struct IdleCauses : testing::Test {
  Cluster cluster{kIdleSite, state::kFormat, {}};

  void SetUp() override {
    for (const auto& [name, type] : {std::pair{"a1", "a100"}, {"v1", "v100"}})
      cluster.run(state::RegisterNode{
          .name = name, .config_overrides = true, .gres = {{.name = "gpu", .type = type, .count = 2}}});
  }

  /// Submits a job, and lets the scheduler look at it.
  void submit(std::uint32_t cpus, const std::function<void(wire::JobDesc&)>& change = nullptr, bool schedules = true) {
    wire::JobDesc desc;
    desc.name = "job";
    desc.script = "#!/bin/sh";
    desc.environment = {"HOME=/"};
    desc.user_id = desc.group_id = Cluster::kUser;
    desc.min_cpus = desc.num_tasks = cpus;
    desc.time_limit = 60;
    if (change) change(desc);
    cluster.submit({desc}, wire::v24_11);
    ASSERT_TRUE(cluster.outcomes().back().ends_with("success")) << cluster.outcomes().back();
    if (schedules) cluster.step(0);
  }

  void reserve(std::vector<model::ReservedNode> nodes, std::int64_t in_s, std::uint64_t flags = 0) {
    const TimeS start = cluster.state().now + in_s;
    model::Reservation made{.name = "kept", .users = "root", .user_ids = {0}, .flags = flags};
    made.whole_nodes = nodes.front().cores.empty();
    made.nodes = std::move(nodes);
    made.start = start;
    made.end = start + 3600;
    ASSERT_EQ(cluster.run(state::PutReservation{.reservation = std::move(made)}).code, Errc::success);
  }

  model::NodeId id(const char* name) const { return cluster.state().node(name)->id; }

  Counts counts(std::uint64_t state::ResourceTime::* resource) const {
    const state::OccupiedTime all = ctld::occupancy_of(cluster.state(), cluster.state().now);
    Counts found;
    for (std::size_t i = 0; i < all.parts.size(); ++i)
      if (all.parts[i].*resource != 0) found[static_cast<Occupancy>(i)] = all.parts[i].*resource;
    return found;
  }
  Counts cpus() const { return counts(&state::ResourceTime::cpu_s); }
  Counts gpus() const { return counts(&state::ResourceTime::gpu_s); }
};

auto with_gpus(const char* gres) {
  return [gres](wire::JobDesc& desc) {
    desc.partition = "gpu";
    desc.tres_per_node = gres;
  };
}

TEST_F(IdleCauses, an_empty_queue_is_no_demand) {
  submit(3);
  EXPECT_EQ(cpus(), (Counts{{allocated, 3}, {no_demand, 21}}));
  EXPECT_EQ(gpus(), (Counts{{no_demand, 4}}));
}

TEST_F(IdleCauses, holds_dependencies_and_begin_times_explain_what_they_request) {
  submit(2, [](auto& desc) { desc.priority = 0; });
  submit(3, [](auto& desc) { desc.dependency = "afterok:1"; });
  submit(4, [&](auto& desc) { desc.begin_time = cluster.state().now + 600; });
  EXPECT_EQ(cpus(), (Counts{{holds, 9}, {no_demand, 15}}));
}

TEST_F(IdleCauses, demand_explains_only_its_partitions) {
  const auto held_array = [](const char* partitions) {
    return [partitions](wire::JobDesc& desc) {
      desc.priority = 0;
      desc.array_inx = "1-6";
      desc.partition = partitions;
    };
  };
  submit(1, held_array("one"));
  EXPECT_EQ(cpus(), (Counts{{holds, 4}, {no_demand, 20}}));
  submit(1, held_array("one,gpu"));
  EXPECT_EQ(cpus(), (Counts{{holds, 10}, {no_demand, 14}}));
}

TEST_F(IdleCauses, limits_of_arrays_licenses_and_partitions) {
  submit(1, [](auto& desc) { desc.array_inx = "11-13%1"; });
  for (int i = 0; i < 2; ++i) submit(3, [](auto& desc) { desc.licenses = "tool"; });
  submit(4, [](auto& desc) { desc.time_limit = 601; });
  EXPECT_EQ(cpus(), (Counts{{allocated, 4}, {limits, 9}, {no_demand, 11}}));
}

TEST_F(IdleCauses, an_empty_budget_is_a_limit_on_the_requested_type_of_gpu) {
  for (std::uint32_t job = 1; job <= 3; ++job) {
    submit(1, with_gpus("gres:gpu:a100:1"), false);
    const std::uint32_t reason = acct::limit_reason(acct::TresLimit::assoc_grp_mins, acct::tres_billing, "billing");
    cluster.run(state::Schedule{.waits = {{.job = JobId{job}, .reason = static_cast<model::JobReason>(reason)}}});
  }
  EXPECT_EQ(gpus(), (Counts{{limits, 2}, {no_demand, 2}}));
}

TEST_F(IdleCauses, a_limit_does_not_explain_cpus_without_memory) {
  submit(1, [](auto& desc) {
    desc.partition = "one";
    desc.pn_min_memory = 1000;
    desc.array_inx = "1-3%1";
  });
  EXPECT_EQ(cpus(), (Counts{{allocated, 1}, {no_demand, 23}}));
}

TEST_F(IdleCauses, an_active_reservation_has_its_idle_nodes_and_cores) {
  reserve({{.node = id("n1")}, {.node = id("n2")}}, 0);
  EXPECT_EQ(cpus(), (Counts{{reservations, 8}, {no_demand, 16}}));
  cluster.run(state::DeleteReservation{.name = "kept"});
  reserve({{.node = id("n1"), .cores = {0b0111}}}, 0);
  EXPECT_EQ(cpus(), (Counts{{reservations, 3}, {no_demand, 21}}));
}

TEST_F(IdleCauses, jobs_that_do_not_end_before_a_maintenance) {
  reserve({{.node = id("n1")}, {.node = id("n2")}, {.node = id("n3")}, {.node = id("n4")}}, 600,
          model::resv_flag::maint);
  for (int i = 0; i < 3; ++i) submit(2);
  EXPECT_EQ(cpus(), (Counts{{reservations, 6}, {no_demand, 18}}));
}

TEST_F(IdleCauses, nodes_are_kept_for_a_wide_job) {
  submit(1);
  submit(4, [](auto& desc) {
    desc.min_nodes = desc.max_nodes = 4;
    desc.shared = 0;
  });
  submit(2, [](auto& desc) { desc.time_limit = 500; });  // it would delay the wide job
  ASSERT_EQ(cluster.state().planned.size(), 2U);
  EXPECT_EQ(cpus(), (Counts{{allocated, 1}, {wide_job, 15}, {no_demand, 8}}));
}

TEST_F(IdleCauses, a_wide_job_needs_no_plan) {
  submit(1, [](auto& desc) {
    desc.partition = "one";
    desc.time_limit = kInfinite32;
  });
  submit(16);
  EXPECT_EQ(cpus(), (Counts{{allocated, 1}, {wide_job, 15}, {no_demand, 8}}));
}

TEST_F(IdleCauses, cpus_without_memory_do_not_fit) {
  for (const std::uint32_t count : {1, 3})
    submit(count, [](auto& desc) {
      desc.partition = "one";
      desc.pn_min_memory = 900;
    });
  EXPECT_EQ(cpus(), (Counts{{allocated, 1}, {no_fit, 3}, {no_demand, 20}}));
}

TEST_F(IdleCauses, the_wrong_type_of_gpu_does_not_fit) {
  submit(1, with_gpus("gres:gpu:a100:2"));
  submit(1, with_gpus("gres:gpu:a100:1"));
  EXPECT_EQ(gpus(), (Counts{{allocated, 2}, {no_fit, 1}, {no_demand, 1}}));
  submit(1, with_gpus("gres:gpu:a100:2"));
  EXPECT_EQ(gpus(), (Counts{{allocated, 2}, {no_fit, 2}}));
}

TEST_F(IdleCauses, a_job_that_the_scheduler_has_not_seen) {
  submit(5, nullptr, false);
  EXPECT_EQ(cpus(), (Counts{{scheduling, 5}, {no_demand, 19}}));
}

TEST_F(IdleCauses, unavailable_nodes_are_apart) {
  submit(1, [](auto& desc) { desc.partition = "one"; });
  cluster.run(state::UpdateNodes{.nodes = {id("n1")}, .state = node_flag::drain, .reason = "fan"});
  cluster.run(state::UpdateNodes{.nodes = {id("a1")}, .state = std::to_underlying(NodeBase::down), .reason = "disk"});
  EXPECT_EQ(cpus(), (Counts{{allocated, 1}, {drained, 3}, {down, 4}, {no_demand, 16}}));
  EXPECT_EQ(gpus(), (Counts{{down, 2}, {no_demand, 2}}));

  state::ClusterState state = cluster.state();
  auto off = std::make_shared<model::Node>(*state.node("n2"));
  off->power.managed = true;
  off->flags |= node_flag::powered_down;
  state.nodes.set(off->id, off);
  EXPECT_EQ(ctld::occupancy_of(state, state.now)[powered_off].cpu_s, 4U);
}

/// The idle, allocated and unavailable CPUs are counted here from the nodes alone.
TEST(IdleTime, the_causes_add_up_in_random_histories) {
  state::OccupiedTime seen;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    History history(seed);
    Cluster cluster(history.draw_slurm_conf(), state::kFormat);
    std::uint64_t idle_s = 0, allocated_s = 0, unavailable_s = 0;
    for (int step = 0; step < 60; ++step) {
      history.draw_request(cluster.state())(cluster);
      const state::ClusterState before = cluster.state();
      before.nodes.for_each([&](std::uint64_t, const auto& node) {
        if (node->removed) return true;
        const std::uint64_t used = std::min<std::uint32_t>(node->cpus_used, node->config.cpus);
        allocated_s += used * Cluster::kStepS;
        (node->usable() ? idle_s : unavailable_s) += (node->config.cpus - used) * Cluster::kStepS;
        return true;
      });
      cluster.step();
      state::IdleSample sample;
      sample.add(before.now, cluster.state().now, ctld::occupancy_of(before, before.now));
      cluster.run(state::CountIdle{std::make_shared<const state::IdleSample>(sample)});
      if (step % 25 == 0) cluster.restart();
    }
    state::OccupiedTime sum;
    for (const state::IdleHour& hour : cluster.state().idle_history->hours()) sum.add(hour.time);
    std::uint64_t causes_s = 0;
    for (const Occupancy cause : {no_demand, limits, reservations, holds, wide_job, no_fit, scheduling})
      causes_s += sum[cause].cpu_s;
    EXPECT_EQ(causes_s, idle_s) << seed;
    EXPECT_EQ(sum[allocated].cpu_s, allocated_s) << seed;
    EXPECT_EQ(sum[down].cpu_s + sum[drained].cpu_s, unavailable_s) << seed;
    EXPECT_EQ(sum.capacity.cpu_s, idle_s + allocated_s + unavailable_s) << seed;
    seen.add(sum);
  }
  for (const Occupancy part : {no_demand, limits, reservations, holds, wide_job, no_fit, scheduling, down, drained})
    EXPECT_NE(seen[part].cpu_s, 0U) << +std::to_underlying(part);
}

}  // namespace
}  // namespace flurm::simulator::test
