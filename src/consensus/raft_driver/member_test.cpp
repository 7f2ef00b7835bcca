// raft_driver/member_test.cpp — members whose disks fail at the worst moment, one story each.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "raft_driver/testing/world.hpp"

namespace flurm::member {
namespace {

using namespace testing;

constexpr std::uint64_t kRoom = 1 << 20;

/// Three that vote, with snapshots after every 2000 bytes of entries unless `sizes` says otherwise.
class Three {
 public:
  explicit Three(const Options& sizes = {.snapshot_bytes = 2000}) {
    const std::vector<raft::Member> founders = {{1, "host1"}, {2, "host2"}, {3, "host3"}};
    for (MemberId id = 1; id <= 3; ++id) {
      Options options = sizes;
      options.reopen_ticks = 5;
      options.core.self = id;
      options.core.election_ticks = 10;
      options.core.heartbeat_ticks = 2;
      options.core.snapshot_piece_bytes = 700;
      options.core.snapshot_pieces_in_flight = 1;
      options.core.trailing_entries = 0;
      cluster_.nodes.push_back(std::make_unique<Node>(cluster_.world, options, founders, id));
      node(id).start(id);
    }
    tick(50);
  }

  Node& node(MemberId id) { return *cluster_.nodes.at(id - 1); }
  World& world() { return cluster_.world; }

  void tick(int times) {
    for (; times > 0; --times) {
      for (auto& node : cluster_.nodes)
        if (node->is_up()) node->member->tick();
      cluster_.settle();
    }
  }

  /// 0: nobody.
  MemberId leader() {
    for (auto& node : cluster_.nodes)
      if (node->is_up() && node->member->core().role() == Role::leader) return node->id();
    return 0;
  }
  MemberId another() { return leader() % 3 + 1; }

  /// That many entries of 100 bytes, one after another.
  void propose(int count) {
    for (; count > 0; --count) {
      const auto entry = std::make_shared<const std::string>(fmt::format("{:100}", ++proposed_));
      ASSERT_TRUE(node(leader()).member->ask([&](raft::Core& core) { return core.propose({entry}); }));
      cluster_.settle();
    }
  }

  /// Delivers messages until a piece of a snapshot has reached `to`.
  void deliver_first_piece(MemberId to) {
    for (int i = 0; i < 1000; ++i) {
      if (world().network.empty()) {
        for (auto& node : cluster_.nodes)
          if (node->is_up()) node->member->tick();
      }
      for (auto& node : cluster_.nodes) {
        if (!node->is_up()) continue;
        node->store(100);
        while (node->is_busy()) node->hear(), node->finish_snapshot(), node->store(100);
      }
      if (world().network.empty()) continue;
      const raft::Message message = std::move(world().network.front());
      world().network.pop_front();
      cluster_.hand(message);
      if (message.to == to && std::holds_alternative<raft::SnapshotPiece>(message.body)) return;
    }
    FAIL() << "no snapshot is sent";
  }

 private:
  Cluster cluster_;
  std::uint64_t proposed_ = 0;
};

/// How many snapshots each member saves during 120 entries, once it knows its state of 2041 bytes.
std::uint64_t snapshots_with(const Options& sizes, bool restart = false) {
  Three three(sizes);
  while (three.world().seen.saved < 3) three.propose(1), three.tick(3);
  for (MemberId id = 1; restart && id <= 3; ++id) three.node(id).crash(false), three.node(id).start(id);
  three.tick(50);
  three.propose(120);
  three.tick(3);
  return (three.world().seen.saved - 3) / 3;
}

TEST(Member, ALargeStateIsSavedLessOften) {
  EXPECT_EQ(snapshots_with({.snapshot_entries = 10}), 12);
  EXPECT_EQ(snapshots_with({.snapshot_entries = 10, .small_state_bytes = 500}), 3);
  EXPECT_EQ(snapshots_with({.snapshot_entries = 40, .small_state_bytes = 500}, true), 0);
  EXPECT_EQ(snapshots_with({.snapshot_entries = 10, .small_state_records = 50}), 6);
  EXPECT_EQ(snapshots_with({.snapshot_bytes = 1000}), 12);
  EXPECT_EQ(snapshots_with({.snapshot_bytes = 1000, .small_state_bytes = 500}), 6);
}

TEST(Member, ASnapshotThatDoesNotFitIsAskedForUntilThereIsRoom) {
  Three three;
  const MemberId late = three.another();
  three.node(late).crash(true);
  three.propose(60);
  three.node(late).start(1);
  three.node(late).disk.set_capacity(three.node(late).disk.used());
  three.tick(100);
  EXPECT_GT(three.world().seen.refused, 0);
  EXPECT_LT(three.node(late).applied_count(), 60);

  // Two of three go on meanwhile.
  three.propose(5);
  EXPECT_EQ(three.world().sums.size(), 65);

  three.node(late).disk.set_capacity(kRoom);
  three.tick(100);
  EXPECT_EQ(three.node(late).applied_count(), 65);
  EXPECT_GT(three.world().seen.installed, 0);
}

TEST(Member, ALeaderThatEndsWhileItSendsASnapshotTakesNobodyWithIt) {
  Three three;
  const MemberId late = three.another(), first = three.leader();
  three.node(late).crash(true);
  three.propose(60);
  three.node(late).start(1);
  three.deliver_first_piece(late);
  three.node(first).crash(true);
  three.tick(100);
  ASSERT_NE(three.leader(), 0);
  EXPECT_NE(three.leader(), first);
  EXPECT_EQ(three.node(late).applied_count(), 60);
}

TEST(Member, ALeaderWhoseDiskIsFullLetsAnotherLeadSaysWhyAndComesBack) {
  Three three;
  three.propose(10);
  const MemberId first = three.leader();
  three.node(first).disk.plan(SimulatedDisk::Fault::error, 0);
  three.propose(1);
  EXPECT_NE(three.node(first).member->failure(), "");
  EXPECT_EQ(three.node(first).member->core().role(), Role::failed);

  three.tick(3);
  EXPECT_NE(three.node(first).member->failure(), "");
  three.tick(50);
  EXPECT_EQ(three.node(first).member->failure(), "");
  ASSERT_NE(three.leader(), 0);
  three.propose(10);
  for (MemberId id = 1; id <= 3; ++id) EXPECT_EQ(three.node(id).applied_count(), three.world().sums.size());
  EXPECT_GE(three.world().sums.size(), 20);
}

}  // namespace
}  // namespace flurm::member
