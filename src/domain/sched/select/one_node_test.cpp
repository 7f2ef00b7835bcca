// sched/select/one_node_test.cpp — the short way to a node ends where the long one does.
#include "sched/select/one_node.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "fmt/format.h"
#include "sched/select/place.hpp"
#include "sched/testing/draw.hpp"
#include "sched/testing/world.hpp"
#include "sched/timeline/inventory.hpp"

namespace flurm::sched::test {
namespace {

/// Rows of equal nodes, some of them longer than a word of a Bitmap.
World make_world_of_rows() {
  World w;
  int next = 1;
  for (int rows = pick(1, 6); rows > 0; --rows) {
    const auto sockets = *rc::gen::element<std::uint16_t>(1, 2), cores = *rc::gen::element<std::uint16_t>(1, 2, 4);
    const auto threads = *rc::gen::element<std::uint16_t>(1, 2);
    const auto weight = *rc::gen::element<std::uint32_t>(1, 1, 5);
    const auto memory = *rc::gen::element<std::uint64_t>(8000, 8000, 1000);
    const int gpus = pick(0, 3);  // 1: anywhere; 2: near the first and the last core
    for (int left = *rc::gen::element(1, 2, 3, 20, 63, 64, 130); left > 0; --left) {
      model::Node& added = w.add_node("n" + std::to_string(next++), sockets, cores, threads);
      added.config.weight = weight;
      added.config.real_memory = memory;
      if (gpus == 0) continue;
      added.config.gres = "gpu:4";
      for (const int core : {0, sockets * cores - 1})
        added.gres_reported.push_back(
            {"gpu", "", 2, model::gres_flag::has_file, gpus == 2 ? std::to_string(core) : "", ""});
    }
  }
  model::Partition& all = w.partition("debug", "n[1-" + std::to_string(next - 1) + "]");
  w.view.settings.gres_types = "gpu";
  if (pick(0, 4) == 0) all.max_share = 2 | model::kShareForce;
  if (pick(0, 6) == 0) all.max_cpus_per_node = 3;
  w.view.settings.cr_type = *rc::gen::element<std::uint16_t>(0x14, 0x14, 0x11, 0x12, 0x4);
  return w;
}

/// Leaf switches below one at the top, blocks, or neither.
void wire(World& w) {
  const int nodes = static_cast<int>(w.view.nodes.size()), width = *rc::gen::element(2, 5, 32), kind = pick(0, 4);
  const auto row = [&](int first, int count) {
    return fmt::format("n[{}-{}]", first + 1, std::min(first + count, nodes));
  };
  model::Topology blocks{.kind = model::Topology::Kind::block, .block_nodes = static_cast<std::uint32_t>(width)};
  for (int first = 0; first < nodes; first += width) {
    blocks.units.push_back({std::to_string(first), row(first, width)});
    if (kind == 0) w.view.settings.switches.push_back({.name = std::to_string(first), .nodes = row(first, width)});
  }
  if (kind == 0) w.view.settings.switches.push_back({.name = "top", .level = 1, .nodes = row(0, nodes)});
  if (kind == 1) w.view.settings.topologies = {blocks};
}

model::JobRequest make_small_request() {
  JobSpec spec;
  if (pick(0, 2) == 0) spec = JobSpec(spec).tasks(pick<std::uint32_t>(1, 12));
  if (pick(0, 3) == 0) spec = JobSpec(spec).cpus_per_task(pick<std::uint16_t>(1, 5));
  if (pick(0, 3) == 0) spec = JobSpec(spec).nodes(pick<std::uint32_t>(1, 3));
  if (pick(0, 6) == 0) spec = JobSpec(spec).per_node(pick<std::uint16_t>(1, 5));
  if (pick(0, 3) == 0) spec = JobSpec(spec).memory(*rc::gen::element<std::uint64_t>(0, 500, 4000));
  if (pick(0, 4) == 0) spec.request.shared = *rc::gen::element<std::uint16_t>(0, 2);
  if (pick(0, 2) == 0)
    (pick(0, 3) == 0 ? spec.request.tres_per_job : spec.request.tres_per_node) =
        "gres:gpu:" + std::to_string(pick(1, 4));
  return spec.request;
}

std::vector<std::tuple<NodeIndex, std::uint16_t, std::uint64_t, CoreSet>> shares_of(const Holding& holding) {
  std::vector<std::tuple<NodeIndex, std::uint16_t, std::uint64_t, CoreSet>> out;
  out.reserve(holding.shares.size());
  for (const Share& share : holding.shares) out.emplace_back(share.node, share.cpus, share.memory_mib, share.cores);
  return out;
}

RC_GTEST_PROP(OneNodeProperty, APlacerThatKeepsOffersGivesWhatOneGivesThatKeepsNone, ()) {
  World w = make_world_of_rows();
  wire(w);
  const Cluster cluster(w.view);
  std::vector<Shape> shapes;
  for (int left = pick(1, 5); left > 0; --left)
    shapes.push_back(*make_shape(make_small_request(), 0, cluster, w.view.settings));
  Usage usage(cluster);
  Placer keeping(cluster), plain(cluster);
  keeping.watch(usage);
  Bitmap available = cluster.usable();
  for (int left = pick(1, 150); left > 0; --left) {
    if (pick(0, 8) == 0) available.clear(pick<std::size_t>(0, cluster.size()));
    const Shape& shape = shapes[pick<std::size_t>(0, shapes.size())];
    const auto user = pick<std::uint32_t>(1000, 1002);
    Holding got, expected;
    const Outcome outcome = plain.place(shape, user, usage, available, expected);
    RC_ASSERT(keeping.place(shape, user, usage, available, got) == outcome);
    if (outcome != Outcome::placed) continue;
    RC_ASSERT(shares_of(got) == shares_of(expected));
    usage.add(got);
  }
}

TEST(OneNodeOffers, AsksAboutANodeOnceUntilItsUseChanges) {
  World w;
  w.nodes("n[1-200]", 1, 4, 1);
  const Cluster cluster(w.view);
  OneNodeOffers offers(cluster, 2);
  std::vector<std::uint32_t> cpus(200, 4);
  Usage usage(cluster);
  for (NodeIndex node = 0; node < 200; ++node) usage.at(node).jobs = 1;
  int asked = 0;
  const auto choose = [&] {
    offers.learn(cluster.usable(), usage, [&](NodeIndex node) { return ++asked, cpus[node]; });
    return offers.choose(cluster.usable());
  };
  EXPECT_EQ(choose(), 0u);
  cpus[150] = 3;
  cpus[70] = 1;
  offers.forget(150);
  offers.forget(70);
  EXPECT_EQ(choose(), 150u);
  EXPECT_EQ(asked, 202);
}

TEST(OneNodeOffers, AsksAboutOneOfIdleTwins) {
  World w;
  w.nodes("n[1-64]", 1, 2, 1);
  w.nodes("n[65-191]", 1, 4, 1);
  w.nodes("n[192-256]", 1, 8, 1);
  const Cluster cluster(w.view);
  Usage usage(cluster);
  usage.at(127).jobs = 1;
  OneNodeOffers offers(cluster, 5);
  std::vector<int> asked(4);
  offers.learn(cluster.usable(), usage, [&](NodeIndex node) {
    ++asked[node / 64];
    return node < 64 ? 0u : cluster.node(node).cpus;
  });
  EXPECT_EQ(asked, (std::vector{1, 2, 1, 0}));
  EXPECT_EQ(offers.offering(cluster.usable()).list(), "64-255");
  EXPECT_EQ(offers.choose(cluster.usable()), 191u);
}

}  // namespace
}  // namespace flurm::sched::test
