// recovery/gpu_evidence_test.cpp — which of a node and its GPUs gets the blame, and what the policy does about it.
#include <algorithm>
#include <map>

#include "gtest/gtest.h"
#include "recovery/evidence.hpp"
#include "recovery/gpus_of_run.hpp"
#include "recovery/node_policy.hpp"

namespace flurm::recovery {
namespace {

using model::GpuNumbers;
using Units = std::vector<std::string>;

/// Eight nodes with four GPUs each.
class GpuEvidence : public testing::Test {
 protected:
  void run(std::uint32_t uid, const std::string& node, GpuNumbers gpus, bool fails) {
    std::vector<NodeOfRun> nodes{{node, health[node], std::move(gpus), 4}};
    users[uid].user_id = uid;
    const Weighing result =
        weigh_run({.now = now, .has_failed = fails, .cluster_nodes = 8, .keeps_pauses = true}, nodes, users[uid]);
    health[node] = nodes[0].health;
    for (const UnitName& unit : result.confirmed) {
      auto changed = std::make_shared<model::NodeHealth>(*health[unit.node]);
      confirm(*changed, unit.gpu, uid);
      health[unit.node] = changed;
    }
  }
  void fail(int count, std::uint32_t uid, const std::string& node, const GpuNumbers& gpus) {
    for (int i = 0; i < count; ++i) run(uid, node, gpus, true);
  }
  void blame(const std::string& node, std::uint32_t gpu) {
    for (const std::uint32_t uid : {1U, 2U, 3U}) {
      fail(10, uid, node, {gpu});
      run(uid, "n8", {0}, false);
    }
  }
  Units avoided(std::uint32_t uid) {
    Units units;
    for (const auto* streaks : {&users[uid].streaks, &users[uid].gpu_streaks})
      for (const auto& each : *streaks)
        if (each.is_avoided)
          units.push_back(each.node + (each.gpu == model::kWholeNode ? "" : ":" + std::to_string(each.gpu)));
    return units;
  }
  Units suspects() const {
    Units units;
    for (const auto& [name, node] : health) {
      if (!node) continue;
      if (has_failed_jobs(*node, now)) units.push_back(name);
      for (const model::GpuHealth& gpu : node->gpus)
        if (has_failed_jobs(gpu, now)) units.push_back(name + ":" + std::to_string(gpu.number));
    }
    return units;
  }
  std::vector<model::NodeAction::Kind> actions(conf::PolicyMode mode) {
    PersistentMap<model::Node> nodes;
    for (model::NodeId id = 0; id < 8; ++id) {
      auto node = std::make_shared<model::Node>();
      node->id = id;
      node->base = model::NodeBase::idle;
      node->config.gres = "gpu:4";
      node->health = health["n" + std::to_string(id + 1)];
      nodes.set(id, node);
    }
    const PersistentMap<model::Job> planned;
    std::vector<model::NodeAction::Kind> kinds;
    for (const auto& each : plan_nodes({.bad_nodes = {.mode = mode}}, {nodes, {}, {}, planned, {}, now}).actions)
      kinds.push_back(each.kind);
    return kinds;
  }

  TimeS now{1'700'000'000};
  std::map<std::string, std::shared_ptr<const model::NodeHealth>> health;
  std::map<std::uint32_t, model::UserFailures> users;
};

TEST_F(GpuEvidence, one_user_avoids_only_the_gpu_and_makes_no_suspect) {
  fail(3, 1, "n1", {2});
  EXPECT_EQ(avoided(1), Units{});
  fail(50, 1, "n1", {2});
  EXPECT_EQ(avoided(1), Units{"n1:2"});
  run(1, "n1", {1}, false);
  EXPECT_EQ(avoided(1), Units{"n1:2"});
  EXPECT_EQ(suspects(), Units{});
  run(1, "n1", {2, 3}, false);
  EXPECT_EQ(avoided(1), Units{});
}

TEST_F(GpuEvidence, successes_on_other_gpus_do_not_clear_it) {
  for (int round = 0; round < 6; ++round)
    for (const std::uint32_t uid : {1U, 2U, 3U})
      for (const std::uint32_t gpu : {0U, 1U, 2U, 3U}) run(uid, "n1", {gpu}, gpu == 2);
  EXPECT_EQ(suspects(), Units{"n1:2"});
  for (int i = 0; i < 200; ++i) run(4, "n1", {2}, false);
  EXPECT_EQ(suspects(), Units{});
}

TEST_F(GpuEvidence, many_users_on_one_gpu_never_make_its_node_a_suspect) {
  for (std::uint32_t uid = 1; uid <= 30; ++uid) {
    fail(2, uid, "n1", {2});
    EXPECT_EQ(std::ranges::count(suspects(), "n1"), 0);
  }
  fail(1, 31, "n1", {0});
  for (std::uint32_t uid = 32; uid <= 60; ++uid) fail(2, uid, "n1", {0, 1, 2, 3});
  EXPECT_EQ(suspects(), Units{"n1:2"});
}

TEST_F(GpuEvidence, a_fault_of_the_node_is_found_as_fast_as_without_gpus) {
  const auto runs_to_verdict = [&](const std::string& node, int gpus, std::uint32_t first_user) {
    std::uint32_t runs = 0;
    for (; runs < 1000 && !(health[node] && has_failed_jobs(*health[node], now)); ++runs) {
      const std::uint32_t uid = first_user + runs % 3;
      run(uid, node, gpus == 0 ? GpuNumbers() : gpus == 1 ? GpuNumbers{runs % 4} : GpuNumbers{0, 1, 2, 3}, true);
      run(uid, "n8", {0}, false);
    }
    return runs;
  };
  const std::uint32_t without_gpus = runs_to_verdict("n1", 0, 10);
  EXPECT_EQ(without_gpus, 12U);
  EXPECT_EQ(runs_to_verdict("n2", 1, 20), without_gpus);
  EXPECT_EQ(runs_to_verdict("n3", 4, 30), without_gpus);
  EXPECT_EQ(suspects(), (Units{"n1", "n2", "n3"}));
}

TEST_F(GpuEvidence, a_failure_on_a_second_gpu_extends_the_avoidance_to_the_node) {
  fail(4, 1, "n1", {0});
  fail(1, 1, "n1", {1});
  EXPECT_EQ(avoided(1), (Units{"n1", "n1:0"}));
}

TEST_F(GpuEvidence, runs_with_two_gpus_find_the_one_that_they_have_in_common) {
  for (std::uint32_t round = 0; round < 40; ++round) {
    const std::uint32_t uid = round % 4, other = round % 3;
    run(uid, "n1", {other, 3}, true);
    run(uid, "n1", other == 0 ? GpuNumbers{1, 2} : GpuNumbers{0, 3 - other}, false);
    for (int i = 0; i < 5; ++i) run(uid, "n8", {0, 1}, false);
  }
  EXPECT_EQ(suspects(), Units{"n1:3"});
  EXPECT_EQ(avoided(0), Units{"n1:3"});
}

TEST_F(GpuEvidence, a_bug_that_fails_everywhere_ends_all_avoidance) {
  for (int round = 0; round < 10; ++round)
    for (int node = 1; node <= 8; ++node)
      for (std::uint32_t gpu = 0; gpu < 4; ++gpu) run(1, "n" + std::to_string(node), {gpu}, true);
  EXPECT_EQ(avoided(1), Units{});
  EXPECT_EQ(suspects(), Units{});
}

TEST_F(GpuEvidence, the_policy_quarantines_up_to_its_share_of_all_gpus) {
  using enum model::NodeAction::Kind;
  blame("n1", 2);
  blame("n2", 0);
  EXPECT_EQ(actions(conf::PolicyMode::off).size(), 0U);
  EXPECT_EQ(actions(conf::PolicyMode::report), (std::vector{report_gpu, report_gpu}));
  EXPECT_EQ(actions(conf::PolicyMode::act), (std::vector{quarantine_gpu, report_gpu}));
}

TEST(GpusOfRun, nodes_with_the_same_numbers_are_listed_together) {
  PersistentMap<model::Node> nodes;
  model::Allocation allocation;
  for (const auto& [kind, mask] : {std::pair{"gpu", 15U}, {"gpu", 15U}, {"shard", 4U}, {"nic", 1U}}) {
    auto node = std::make_shared<model::Node>();
    node->id = static_cast<model::NodeId>(nodes.size());
    node->config.name = "n" + std::to_string(node->id + 1);
    nodes.set(node->id, node);
    allocation.shares.push_back({.node = node->id, .gres = {{.name = kind, .device_count = 4, .devices = {mask}}}});
  }
  const std::string text = gpus_of_run(allocation, nodes);
  EXPECT_EQ(text, "n[1-2]:0-3;n3:2");
  EXPECT_EQ(gpus_on_node(text, "n2"), (GpuNumbers{0, 1, 2, 3}));
  EXPECT_EQ(gpus_on_node(text, "n4"), GpuNumbers{});
  EXPECT_EQ(nodes_with_gpus("n3", "n3:2"), "n3 (GPU 2)");
  EXPECT_EQ(nodes_with_gpus("n[1-4]", text), "n[1-4] (GPUs n[1-2]:0-3;n3:2)");
  for (const char* malformed : {"", "x", "-1", "3-1", "0-99999999999"}) EXPECT_FALSE(parse_gpu_list(malformed));
}

}  // namespace
}  // namespace flurm::recovery
