// sched/select/places_test.cpp — jobs on nodes that lie together: topology/block, ring and torus3d, and --segment.
#include <gtest/gtest.h>

#include "model/step.hpp"
#include "sched/select/topology.hpp"
#include "sched/testing/world.hpp"

namespace flurm::sched::test {
namespace {

using Nodes = std::vector<unsigned>;
using Kind = model::Topology::Kind;

class Placed : public testing::Test {
 protected:
  explicit Placed(unsigned count = 16) {
    w.nodes("n[1-" + std::to_string(count) + "]", 1, 2, 1);
    w.partition("debug", "n[1-" + std::to_string(count) + "]");
  }
  model::Topology& topology(Kind kind) {
    w.view.settings.topologies = {{}};
    w.view.settings.topologies.front().kind = kind;
    return w.view.settings.topologies.front();
  }
  JobId submit(std::uint32_t nodes, std::uint16_t segment = 0, std::uint64_t flags = 0, const std::string& on = "") {
    auto spec = job().nodes(nodes).exclusive().on(on);
    spec.request.segment_size = segment;
    spec.request.bitflags = flags;
    return w.submit(std::move(spec));
  }
  /// Numbers of the nodes, from 1 on, that the job starts on; empty when it waits.
  Nodes started(JobId id) {
    Nodes out;
    said.clear();
    const Plan plan = w.step();
    for (const Placement& placement : plan.starts)
      if (placement.job == id)
        for (const auto& share : placement.shares) out.push_back(share.node + 1);
    for (const Waiting& waiting : plan.waiting)
      if (waiting.job == id) said = waiting.desc;
    return out;
  }
  World w;
  std::string said;
};

/// Four blocks of four nodes; jobs may have one, two or four of them together.
class BlockTest : public Placed {
 protected:
  BlockTest() {
    model::Topology& t = topology(Kind::block);
    t.units = {{"b1", "n[1-4]"}, {"b2", "n[5-8]"}, {"b3", "n[9-12]"}, {"b4", "n[13-16]"}};
    t.block_nodes = 4;
    t.block_groups = {1, 2, 4};
  }
};

TEST_F(BlockTest, a_block_that_holds_the_job) {
  EXPECT_EQ(started(submit(3)).size(), 3u);  // of b4
  EXPECT_EQ(started(submit(1)), Nodes{16}) << "where least is left over";
  EXPECT_EQ(started(submit(8)), (Nodes{1, 2, 3, 4, 5, 6, 7, 8})) << "two blocks that belong together";
  EXPECT_EQ(started(submit(2)).size(), 2u);
  const JobId waits = submit(4);
  EXPECT_EQ(started(waits), Nodes{}) << "two nodes are free";
  EXPECT_EQ(said, "");
}

TEST_F(BlockTest, it_waits_for_nodes_that_lie_together) {
  for (const char* on : {"n1", "n5", "n9", "n13"}) EXPECT_EQ(started(submit(1, 0, 0, on)).size(), 1u);
  EXPECT_EQ(started(submit(4)), Nodes{});
  EXPECT_EQ(said, "No suitable topology unit found");
  EXPECT_EQ(started(submit(4, 2)).size(), 4u) << "but two and two will do";
}

TEST_F(BlockTest, segments) {
  EXPECT_EQ(started(submit(6, 3, 0, "n[1-3,5-7]")), (Nodes{1, 2, 3, 5, 6, 7}));
  EXPECT_FALSE(can_ever_run(
      w.view,
      [] {
        auto spec = job().nodes(6).exclusive().on("n[1-6]");
        spec.request.segment_size = 3;
        return spec.request;
      }(),
      *w.view.partitions.front()))
      << "n[4-6] are in two blocks";
  EXPECT_FALSE(can_ever_run(
      w.view,
      [] {
        auto spec = job().nodes(5).exclusive();
        spec.request.segment_size = 2;
        return spec.request;
      }(),
      *w.view.partitions.front()))
      << "five are no pairs";
}

TEST_F(BlockTest, segments_spread_and_consolidated) {
  const Nodes apart = started(submit(4, 2, model::job_bit::spread_segments));
  ASSERT_EQ(apart.size(), 4u);
  EXPECT_NE((apart[0] - 1) / 4, (apart[2] - 1) / 4) << "in different blocks";
}

TEST_F(BlockTest, consolidated_segments_share_a_block) {
  for (const char* on : {"n1", "n5", "n9", "n13"}) EXPECT_EQ(started(submit(1, 0, 0, on)).size(), 1u);
  EXPECT_EQ(started(submit(4, 2, model::job_bit::consolidate_segments)), Nodes{}) << "no block has four free nodes";
}

TEST_F(BlockTest, a_block_for_one_job_alone) {
  auto alone = job().nodes(2);
  alone.request.shared = job_shared::topo;
  const Nodes taken = started(w.submit(std::move(alone)));
  ASSERT_EQ(taken.size(), 2u);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(started(submit(4)).size(), 4u);
  EXPECT_EQ(started(submit(1)), Nodes{}) << "the other two nodes of its block are its own";
}

TEST_F(Placed, neighbours_on_a_ring) {
  topology(Kind::ring).units = {{"r1", "n[1-8]"}, {"r2", "n[9-16]"}};
  EXPECT_EQ(started(submit(3, 0, 0, "n[2-4]")), (Nodes{2, 3, 4}));
  EXPECT_EQ(started(submit(5)), (Nodes{1, 5, 6, 7, 8})) << "around the end";
  EXPECT_EQ(started(submit(4, 2)).size(), 4u);
}

/// 4 × 4 × 2 nodes, of which jobs get boxes of 4, 8 or 32.
class TorusTest : public Placed {
 protected:
  TorusTest() : Placed(32) {
    model::Torus torus{.name = "pod", .size = {4, 4, 2}, .nodes = *expand_hosts("n[1-32]"), .placements = {}};
    for (const model::Torus::Point& size : {model::Torus::Point{2, 2, 1}, {2, 2, 2}, {4, 4, 2}})
      torus.placements.push_back({size, {}, size});
    topology(Kind::torus3d).toruses = {torus};
  }
};

TEST_F(TorusTest, boxes_that_leave_larger_ones_whole) {
  EXPECT_EQ(started(submit(4, 0, 0, "n[3,4,7,8]")), (Nodes{3, 4, 7, 8}));
  EXPECT_EQ(started(submit(4)), (Nodes{19, 20, 23, 24})) << "behind it";
  EXPECT_EQ(started(submit(8)), (Nodes{1, 2, 5, 6, 17, 18, 21, 22}));
  EXPECT_EQ(started(submit(16, 8)).size(), 16u);
  EXPECT_FALSE(can_ever_run(w.view, job().nodes(3).exclusive().request, *w.view.partitions.front()))
      << "there are no boxes of three";
}

TEST(NodeRanks, by_unit) {
  model::Topology t;
  const std::vector<std::string_view> names{"n1", "n2", "n3", "n10"};
  EXPECT_TRUE(node_ranks(t, names).empty());
  t.steps_by_name = true;
  EXPECT_EQ(node_ranks(t, {"n12", "n101", "n11"}), (std::vector<std::uint32_t>{1, 2, 0}));
  t.kind = Kind::block;
  t.units = {{"b1", "n[1,3]"}, {"b2", "n2"}};
  EXPECT_EQ(node_ranks(t, names), (std::vector<std::uint32_t>{1 << 16, 2 << 16, 1 << 16, 0}));
}

TEST(NodeRanks, the_first_leaf_counts_and_no_switch_above) {
  model::Topology t{.kind = Kind::tree};
  t.switches = {{.name = "top", .level = 1, .nodes = "n[1-4]"},
                {.name = "a", .nodes = "n[3-4]"},
                {.name = "b", .nodes = "n[1-3]"}};
  EXPECT_EQ(node_ranks(t, {"n1", "n3", "n03"}), (std::vector<std::uint32_t>{2 << 16, 1 << 16, 0}));
}

TEST(NodeRanks, rings_and_toruses_have_an_order_inside) {
  model::Topology t{.kind = Kind::ring};
  t.units = {{"r1", "n[5,4]"}, {"r2", "n3,n9,n1"}};
  const std::vector<std::uint32_t> ranks{2 << 16 | 2, 0, 2 << 16, 1 << 16 | 1};
  EXPECT_EQ(node_ranks(t, {"n1", "n2", "n3", "n4"}), ranks);
  t.kind = Kind::torus3d;
  t.toruses.resize(2);
  t.toruses[0].nodes = {"", "n4"};
  t.toruses[1].nodes = {"n3", "n9", "n1"};
  EXPECT_EQ(node_ranks(t, {"n1", "n2", "n3", "n4"}), ranks);
}

}  // namespace
}  // namespace flurm::sched::test
