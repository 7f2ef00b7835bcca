// raft_driver/random_test.cpp — whole members, from the core down to the disk's sectors, in a world where everything
// fails that may. What one machine has ever applied is there in the end, everywhere, once and in the same order.
//
// FLURM_SEEDS says how many histories, FLURM_SEED runs one.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/seeds.hpp"
#include "raft_driver/testing/world.hpp"

namespace flurm::member {
namespace {

using namespace testing;

class History {
 public:
  explicit History(std::uint64_t seed) : random_(mix(seed, 5)) {
    const MemberId founders = 1 + 2 * below(2);
    std::vector<raft::Member> list;
    for (MemberId id = 1; id <= founders; ++id) list.push_back({id, fmt::format("host{}", id), true});
    for (MemberId id = 1; id <= founders + 1; ++id) {
      const bool founds = id <= founders;
      cluster_.nodes.push_back(std::make_unique<Node>(cluster_.world, options(id),
                                                      founds ? list : std::vector<raft::Member>{}, mix(seed, id)));
    }
    loss_ = below(3) * 6;
    faults_ = below(2);  // of the disks, in half of the histories
    mix_events();
  }

  void run() {
    for (int step = 0; step < 1500; ++step) {
      if (cluster_.world.network.size() > 200) cluster_.world.network.pop_front();
      std::uint64_t dice = below(weights_);
      for (const auto& [weight, event] : events_) {
        if (dice < weight) {
          event();
          break;
        }
        dice -= weight;
      }
      for (auto& node : cluster_.nodes)
        if (node->disk.is_down()) node->crash(below(2) == 0);
    }
    heal();
  }
  const Seen& seen() const { return cluster_.world.seen; }

 private:
  std::uint64_t below(std::uint64_t n) {
    random_ += 0x9e3779b97f4a7c15;
    return mix(random_, 0) % n;
  }

  Options options(MemberId id) {
    Options out{.snapshot_bytes = 50 + below(1000), .reopen_ticks = static_cast<unsigned>(1 + below(10))};
    out.core.self = id;
    out.core.election_ticks = 8;
    out.core.heartbeat_ticks = 2;
    out.core.apart_ticks = 1;
    out.core.append_entries_max = 1 + below(5);
    out.core.snapshot_piece_bytes = 700;
    out.core.snapshot_pieces_in_flight = static_cast<unsigned>(1 + below(3));
    out.core.trailing_entries = below(10);
    return out;
  }

  void mix_events() {
    events_ = {
        {600, [this] { deliver(); }},
        {30 + below(100), [this] { tick(); }},
        {100 + below(400), [this] { on_any([this](Node& node) { node.store(below(5)); }); }},
        {200 + below(400), [this] { on_any([](Node& node) { node.hear(); }); }},
        {20 + below(50), [this] { on_any([](Node& node) { node.finish_snapshot(); }); }},
        {20 + below(60), [this] { propose(); }},
        {below(10), [this] { change_members(); }},
        {below(15), [this] { on_any([this](Node& node) { node.crash(below(2) == 0); }); }},
        {20 + below(50), [this] { start(any()); }},
        {faults_ * below(15), [this] { plan_fault(any()); }},
        {faults_ * below(5), [this] { any().disk.set_capacity(~std::uint64_t{0}); }},
        {faults_ * below(5), [this] { fill(any()); }},
    };
    for (const auto& [weight, event] : events_) weights_ += weight;
  }

  Node& any() { return *cluster_.nodes[below(cluster_.nodes.size())]; }
  void on_any(const std::function<void(Node&)>& what) {
    if (Node& node = any(); node.is_up()) what(node);
  }
  void start(Node& node) {
    if (!node.is_up()) node.start(random_);
  }
  void plan_fault(Node& node) {
    node.disk.plan(below(2) == 0 ? SimulatedDisk::Fault::crash : SimulatedDisk::Fault::error, below(10));
  }
  void fill(Node& node) { node.disk.set_capacity(node.disk.used() + below(20'000)); }

  void deliver() {
    if (cluster_.world.network.empty()) return;
    const std::size_t which = below(5) > 0 ? 0 : below(cluster_.world.network.size());
    raft::Message message = cluster_.world.network[which];
    if (below(20) > 0)
      cluster_.world.network.erase(cluster_.world.network.begin() + static_cast<std::ptrdiff_t>(which));
    if (below(100) >= loss_) cluster_.hand(std::move(message));
  }

  void tick() {
    for (auto& node : cluster_.nodes)
      if (node->is_up() && below(10) > 2) node->member->tick();
  }

  void propose() {
    for (auto& node : cluster_.nodes) {
      if (!node->is_up() || node->member->core().role() != Role::leader) continue;
      std::vector<raft::Bytes> entries;
      for (std::uint64_t n = 1 + below(3); n > 0; --n)
        entries.push_back(std::make_shared<const std::string>(fmt::format("{:{}}", ++proposed_, 1 + below(700))));
      refused_ += !node->member->ask([&](raft::Core& core) { return core.propose(std::move(entries)); });
    }
  }

  void change_members() {
    const MemberId id = 1 + below(cluster_.nodes.size());
    for (auto& node : cluster_.nodes) {
      if (!node->is_up() || node->member->core().role() != Role::leader) continue;
      refused_ += !node->member->ask([&](raft::Core& core) {
        const raft::Member* known = raft::find_member(core.members().list, id);
        if (!known) return core.add_member({id, fmt::format("host{}", id), false});
        return known->votes && core.members().list.size() > 2 ? core.remove_member(id) : core.promote_member(id);
      });
    }
  }

  /// The faults end. Soon every member has everything.
  void heal() {
    const std::size_t before = cluster_.world.sums.size();
    for (int round = 0; round < 600; ++round) {
      for (auto& node : cluster_.nodes) {
        node->disk.set_capacity(~std::uint64_t{0});
        node->disk.forget_plan();
        start(*node);
        node->member->tick();
      }
      cluster_.settle();
      if (round % 20 == 19) propose();
      if (cluster_.world.sums.size() > before && agree()) return;
    }
    throw Broken("the faults have ended, and the members do not agree again");
  }

  bool agree() const {
    for (const auto& node : cluster_.nodes) {
      const raft::Core& core = node->member->core();
      if (core.role() != Role::leader) continue;
      return std::ranges::all_of(core.members().list, [&](const raft::Member& member) {
        return cluster_.nodes.at(member.id - 1)->applied_count() == cluster_.world.sums.size();
      });
    }
    return false;
  }

  Cluster cluster_;
  std::uint64_t random_;
  std::vector<std::pair<std::uint64_t, std::function<void()>>> events_;
  std::uint64_t weights_ = 0, loss_ = 0, faults_ = 0, proposed_ = 0, refused_ = 0;
};

TEST(MemberRandom, WhatWasAppliedOnceIsEverywhereInTheEnd) {
  const std::uint64_t one = number_in("FLURM_SEED", 0);
  const std::uint64_t first = one != 0 ? one : 1, count = one != 0 ? 1 : count_of_seeds(500);
  int broken = 0;
  Seen all;
  for (std::uint64_t seed = first; seed < first + count && broken < 10; ++seed) {
    try {
      History history(seed);
      history.run();
      const Seen& seen = history.seen();
      all.applied += seen.applied;
      all.crashes += seen.crashes;
      all.failures += seen.failures;
      all.reopened += seen.reopened;
      all.refused += seen.refused;
      all.saved += seen.saved;
      all.installed += seen.installed;
    } catch (const Broken& error) {
      ++broken;
      ADD_FAILURE() << "FLURM_SEED=" << seed << ": " << error.what();
    }
  }
  std::cout << fmt::format(
      "{} histories: {} entries, {} crashes, {} failures of disks and {} openings after them, {} snapshots taken, {} "
      "installed, {} refused\n",
      count, all.applied, all.crashes, all.failures, all.reopened, all.saved, all.installed, all.refused);
  if (count < 500) return;
  EXPECT_GT(all.applied, 10 * count);
  EXPECT_GT(all.crashes, count);
  EXPECT_GT(all.reopened, count / 10);
  EXPECT_GT(all.saved, count);
  EXPECT_GT(all.installed, count / 10);
  EXPECT_GT(all.refused, 0);
}

}  // namespace
}  // namespace flurm::member
