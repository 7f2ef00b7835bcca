// conf/topology_test.cpp — topologies out of topology.yaml and topology.conf, and what is said of bad ones.
#include "conf/topology.hpp"

#include "gtest/gtest.h"

namespace flurm::conf {
namespace {

using Kind = model::Topology::Kind;

class TopologyFiles : public testing::Test {
 protected:
  TopologyFiles() {
    for (int i = 1; i <= 32; ++i) config.nodes.emplace_back().name = "n" + std::to_string(i);
  }
  Result<std::vector<model::Topology>> yaml(const std::string& text) {
    out.clear();
    return read_topologies(config, &text, nullptr, out);
  }
  /// All that is said of a text that must be refused.
  std::string refusal(const std::string& text) {
    const auto read = yaml(text);
    if (read) return "accepted";
    std::string all;
    for (const Diagnostic& each : out) all += to_string(each) + "\n";
    return all + read.error().text;
  }
  Config config;
  std::vector<Diagnostic> out;
};

TEST_F(TopologyFiles, all_forms_of_yaml_that_slurm_loads) {
  const auto file = [](const std::string& flag, const std::string& nodes) {
    return "- topology: other\n  flat: true\n- topology: t\n  cluster_default: " + flag +
           "\n  tree:\n    switches:\n    - switch: s\n      nodes: " + nodes + "\n";
  };
  const std::string plain = file("true", "n[1-4]");
  const std::string json =
      "[\n\t{\"topology\": \"other\", \"flat\": true},\n\t{\"topology\": \"t\", "
      "\"cluster_default\": true,\n\t\t\"tree\": {\"switches\": [{\"switch\": \"s\", \"nodes\": \"n[1-4]\"}]}}]";
  const auto expected = yaml(plain).value();
  ASSERT_EQ(expected.at(0).name, "t");
  for (const std::string& text :
       {json, "--- " + json, "%YAML 1.1\n---\n" + plain + "...\n", "\xef\xbb\xbf" + plain, file("1", "n[1-4]"),
        file("y", "&anchor n[1-4]"), file("!!bool \"true\"", "!!str n[1-4]"), file("T", ">-\n        n[1-4]"),
        file("on", "|\n        n[1-2]\n        n[3-4]"), file("true", "\"n[1-2],\\\n        n[3-4]\""),
        file("true", "n1, n2,\n        n3, n4")})
    EXPECT_TRUE(yaml(text) == expected) << text << refusal(text);
}

TEST_F(TopologyFiles, several_the_cluster_s_own_first) {
  const auto read = yaml(R"(
- topology: side
  flat:
    alpha_step_rank: true
- topology: main
  cluster_default: true
  block:
    block_sizes: [4, 16]
    blocks:
      - block: b1
        nodes: n[1-4]
      - block: b2
        nodes: n[5-8]
- topology: up
  tree:
    switches:
      - switch: top
        children: s[1-2]
      - switch: s1
        nodes: n[1-4]
      - switch: s2
        nodes: n[5-8]
)");
  ASSERT_TRUE(read) << read.error().text;
  ASSERT_EQ(read->size(), 3U);
  EXPECT_EQ((*read)[0].name, "main");
  EXPECT_EQ((*read)[0].block_nodes, 4U);
  EXPECT_EQ((*read)[0].block_groups, (std::vector<std::uint32_t>{1, 4}));
  EXPECT_TRUE((*read)[1].steps_by_name);
  EXPECT_EQ((*read)[2].switches.back().nodes, "n[1-8]");
  config.partitions.emplace_back().topology = "elsewhere";
  EXPECT_NE(refusal("flat: true").find("which is not defined"), std::string::npos);
}

TEST_F(TopologyFiles, a_torus_by_regions) {
  const auto read = yaml(R"(
torus3d:
  toruses:
    - name: pod
      dims: {x: 4, y: 2, z: 2}
      regions:
        - anchor: {x: 0, y: 0, z: 1}
          dims: {x: 4, y: 2, z: 1}
          nodes: n[9-16]
        - dims: {x: 4, y: 2, z: 1}
          nodes: n[1-8]
      placements:
        - dims: {x: 2, y: 2, z: 2}
        - dims: {x: 2, y: 2, z: 1}
)");
  ASSERT_TRUE(read) << read.error().text;
  const model::Torus& torus = read->front().toruses.front();
  EXPECT_EQ(torus.nodes[8], "n9");
  EXPECT_EQ(torus.placements.front().size.volume(), 4U) << "smallest first";
  EXPECT_EQ(torus.placements.front().step, (model::Torus::Point{2, 2, 1}));
}

TEST_F(TopologyFiles, what_tools_look_for_in_the_log) {
  const auto says = [&](const std::string& text, const std::string& words) {
    const std::string said = refusal(text);
    EXPECT_NE(said.find(words), std::string::npos) << said;
  };
  says("topology/tree", "source: #/, description: Unexpected type string when expecting a list, rc: 9202");
  says("topology/tree", "error: Failed to load topology.yaml");
  says("topology/tree", "fatal: Failed to initialize topology plugin");
  says("block:\n  - a: 1", "source: #/block/, description: Rejecting list when dictionary expected, rc: 9209");
  says("torus3d:\n  toruses:\n    placements: 2x2",
       "source: #/torus3d/toruses/placements/, description: Unexpected type");
  says("flat: true\ntree:\n  switches: []", "Field tree is mutually exclusive with fields block and flat, rc: -1");
  says("flat: false", "fatal: Failed to initialize topology plugin");
  says("topology: t\nblock:\n  block_sizes: [4, 12]\n  blocks:\n    block: b\n    nodes: n[1-4]",
       "fatal: Invalid BlockSizes value in topology t");
  says("ring:\n  rings:\n    ring: r\n    nodes: n[1-17]", "fatal: Ring (r) is bigger than 16");
  says("torus3d:\n  toruses:\n    name: p\n    dims: {x: 4, y: 4, z: 2}\n    nodes: n[1-8]",
       "fatal: Torus3d (p) has invalid configuration");
  says("tree:\n  switches:\n    switch: a\n    children: b", "fatal: Switch configuration a has invalid child (b)");
}

TEST_F(TopologyFiles, topology_conf_for_the_plugin) {
  const std::string text = "BlockName=b1 Nodes=n[1-4]\nBlockName=b2 Nodes=n[5-8]\nBlockSizes=4,8\n";
  config.topology_plugin = "topology/block";
  const auto read = read_topologies(config, nullptr, &text, out);
  ASSERT_TRUE(read) << read.error().text;
  EXPECT_EQ(read->front().kind, Kind::block);
  EXPECT_EQ(read->front().units[1].nodes, "n[5-8]");
  config.topology_plugin = "topology/flat";
  EXPECT_TRUE(read_topologies(config, nullptr, &text, out)->empty());
}

}  // namespace
}  // namespace flurm::conf
