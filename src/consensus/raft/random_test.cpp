// raft/random_test.cpp — some thousand short histories in which everything goes wrong that may, each from a seed.
//
// FLURM_SEEDS=100000 runs more; FLURM_SEED=17 runs one and prints what happened.
#include <gtest/gtest.h>

#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/testing/seeds.hpp"
#include "raft/packed.hpp"
#include "raft/testing/world.hpp"

namespace flurm::raft::testing {
namespace {

class History {
 public:
  /// is_pair: two found the log, and whenever there are two, either may go on alone.
  History(std::uint64_t seed, bool prints, bool is_pair) : random_(mix(seed, 17)), is_pair_(is_pair) {
    if (prints) world_.tell = [](const std::string& line) { std::cout << line << '\n'; };
    world_.tells_messages = std::getenv("FLURM_MESSAGES") != nullptr;
    const MemberId founders = is_pair ? 2 : 3 + below(3);
    std::vector<Member> list;
    for (MemberId id = 1; id <= founders; ++id) list.push_back({id, fmt::format("host{}", id), true});
    const MemberId all = founders + below(2);
    for (MemberId id = 1; id <= all; ++id) world_.add(options(id, seed), list);
    // Some histories have many lost messages, some have hardly any.
    loss_ = static_cast<unsigned>(below(3) * 6);
    mix_faults();
  }

  void run() {
    for (int step = 0; step < 3000; ++step) {
      if (world_.network.size() > 200) world_.network.pop_front();
      act();
    }
    heal();
  }
  const Seen& seen() const { return world_.seen; }

 private:
  std::uint64_t below(std::uint64_t n) {
    random_ += 0x9e3779b97f4a7c15;
    return mix(random_, 0) % n;
  }
  bool chance(unsigned percent) { return below(100) < percent; }

  Options options(MemberId id, std::uint64_t seed) {
    Options out{.self = id, .seed = mix(seed, id)};
    out.tells_at_once = seed % 2 == 0;
    out.election_ticks = 8;
    out.heartbeat_ticks = 2;
    out.apart_ticks = 1;
    out.append_entries_max = 1 + below(3);
    out.appends_in_flight_max = 1 + below(3);
    out.snapshot_piece_bytes = 40;
    out.snapshot_pieces_in_flight = static_cast<unsigned>(1 + below(3));
    out.trailing_entries = below(4);
    return out;
  }

  MemberId any() { return 1 + below(world_.nodes.size()); }
  MemberId leader() {
    for (auto& [id, node] : world_.nodes)
      if (node.core && node.core->role() == Role::leader && chance(60)) return id;
    return any();
  }

  void deliver() {
    if (world_.network.empty()) return;
    // In order, more or less.
    const std::size_t which = chance(80) ? 0 : below(world_.network.size());
    Message message = world_.network[which];
    if (!chance(5)) world_.network.erase(world_.network.begin() + static_cast<std::ptrdiff_t>(which));
    if (chance(loss_) || broken_links_.contains({message.from, message.to})) return;
    if (chance(5)) {
      auto unpacked = unpack_message(pack_message(message));
      if (!unpacked) throw Broken(unpacked.error().text);
      message = std::move(*unpacked);
    }
    world_.deliver(message);
  }

  /// What may happen next, and how often; each history has its own mixture, so that some have slow disks, some
  /// many crashes, some hardly any fault at all.
  void mix_faults() {
    happens_ = {
        {400 + below(400), [this] { deliver(); }},
        {20 + below(150), [this] { tick(); }},
        {30 + below(300), [this] { store(); }},
        {10 + below(40), [this] { propose(); }},
        {below(16), [this] { change_members(); }},
        {below(20), [this] { crash(); }},
        {20 + below(80), [this] { start(); }},
        {below(3), [this] { fail_disk(); }},
        {below(16), [this] { take_snapshot(); }},
        {below(6), [this] { on_any_core([this](Core& core) { may_fail(core.hand_over(chance(50) ? 0 : any())); }); }},
        {below(30), [this] { change_links(); }},
        {below(6), [this] { on_any_core([this](Core& core) { core.gone(any()); }); }},
        {below(20), [this] { read(); }},
    };
    if (is_pair_) happens_.emplace_back(5 + below(40), [this] { break_tie(); });
    for (const auto& [weight, action] : happens_) weights_ += weight;
  }

  void act() {
    std::uint64_t dice = below(weights_);
    for (const auto& [weight, action] : happens_) {
      if (dice < weight) return action();
      dice -= weight;
    }
  }

  template <class Do>
  void on_any_core(Do&& what) {
    const MemberId id = any();
    if (!world_.is_up(id)) return;
    what(world_.core(id));
    world_.look(id);
  }

  /// Clocks do not go alike.
  void tick() {
    for (auto& [id, node] : world_.nodes) {
      if (!node.core || chance(30)) continue;
      node.core->tick();
      world_.look(id);
    }
  }

  void store() {
    const MemberId id = any();
    if (world_.is_up(id) && !world_.nodes.at(id).jobs.empty()) world_.store(id, !chance(3));
  }

  /// Whoever is down comes back; whose disk failed gets it back.
  void start() {
    const MemberId id = any();
    if (!world_.is_up(id)) {
      world_.start(id);
    } else if (world_.core(id).role() == Role::failed) {
      world_.reopen(id);
    }
  }

  void fail_disk() {
    const MemberId id = any();
    if (world_.is_up(id) && world_.core(id).role() != Role::failed) world_.fail_disk(id, below(4));
  }

  void take_snapshot() {
    const MemberId id = any();
    if (world_.is_up(id)) world_.take_snapshot(id, below(4));
  }

  void read() {
    const MemberId id = leader();
    if (world_.is_up(id)) world_.read(id);
  }

  /// The third, which chooses whoever asks first.
  bool wins(MemberId id, Index pair) { return winners_.emplace(pair, id).first->second == id; }

  /// At any moment, whether the other is gone or not.
  void break_tie() {
    const MemberId id = any();
    if (!world_.is_up(id) || world_.core(id).pair() == 0) return;
    Core& core = world_.core(id);
    if (core.has_settled()) noted_[id] = core.pair();
    if (noted_[id] != core.pair() || !chance(30) || !wins(id, core.pair()) || chance(30)) return;
    may_fail(core.go_alone(core.pair()));
    world_.say("{} goes alone", id);
    world_.look(id);
  }

  /// Some wishes come at a bad moment.
  template <class Done>
  void may_fail(const Done& done) {
    refused_ += done ? 0U : 1U;
  }

  void propose() {
    for (auto& [id, node] : world_.nodes) {
      if (!node.core || node.core->role() != Role::leader) continue;
      std::vector<Bytes> entries;
      for (std::uint64_t n = 1 + below(3); n > 0; --n)
        entries.push_back(std::make_shared<const std::string>(fmt::format("{}", ++proposed_)));
      may_fail(node.core->propose(std::move(entries)));
      world_.look(id);
    }
  }

  void change_members() {
    for (auto& [id, node] : world_.nodes) {
      if (!node.core || node.core->role() != Role::leader) continue;
      const MemberId other = any();
      const Member* member = find_member(node.core->members().list, other);
      if (!member) {
        may_fail(node.core->add_member({other, fmt::format("host{}", other), false}));
      } else if (!member->votes) {
        may_fail(node.core->promote_member(other));
      } else if (node.core->members().list.size() > 2 ||
                 (is_pair_ && other != id && node.core->pair() != 0 && wins(id, node.core->pair()))) {
        may_fail(node.core->remove_member(other));
      }
      world_.look(id);
    }
  }

  /// Some members do not reach some others, which may still reach them.
  void change_links() {
    broken_links_.clear();
    const unsigned broken = static_cast<unsigned>(below(5)) * 15;
    for (const auto& [from, a] : world_.nodes)
      for (const auto& [to, b] : world_.nodes)
        if (chance(broken)) broken_links_.emplace(from, to);
  }

  void crash() {
    const MemberId id = leader();
    if (!world_.is_up(id)) return;
    world_.crash(id, below(4));
    world_.say("{} crashes", id);
    for (auto& [other, node] : world_.nodes) {
      if (!node.core || !chance(70)) continue;
      node.core->gone(id);
      world_.look(other);
    }
  }

  /// The faults end: a leader is elected, what is proposed is committed, and all its members get it.
  void heal() {
    world_.say("the faults end");
    const Index before = world_.committed();

    for (auto& [id, node] : world_.nodes) {
      if (!node.core) world_.start(id);
      if (node.core->role() == Role::failed) world_.reopen(id);
    }
    for (int tick = 0; tick < 400; ++tick) {
      for (auto& [id, node] : world_.nodes) {
        node.core->tick();
        world_.look(id);
      }
      settle();
      if (tick % 20 == 19) propose();
      // The first entries may be a new leader's own.
      if (world_.committed() > before + 1 && all_have_all()) return;
    }
    throw Broken("the faults have ended, and the members do not agree again");
  }

  void settle() {
    for (bool busy = true; busy;) {
      busy = false;
      for (std::size_t n = world_.network.size(); n > 0; --n, busy = true) {
        const Message message = std::move(world_.network.front());
        world_.network.pop_front();
        world_.deliver(message);
      }
      for (auto& [id, node] : world_.nodes)
        for (; !node.jobs.empty(); busy = true) world_.store(id);
    }
  }

  bool all_have_all() {
    for (auto& [id, node] : world_.nodes) {
      const Core& core = *node.core;
      if (core.role() != Role::leader || core.committed() != core.last() || core.committed() != world_.committed())
        continue;
      return std::ranges::all_of(core.members().list, [&](const Member& member) {
        return world_.nodes.at(member.id).machine.index == core.committed();
      });
    }
    return false;
  }

  World world_;
  std::uint64_t random_;
  bool is_pair_;
  std::map<Index, MemberId> winners_;
  std::map<MemberId, Index> noted_;  // the pair that each has seen committed
  std::vector<std::pair<std::uint64_t, std::function<void()>>> happens_;
  std::uint64_t weights_ = 0;
  unsigned loss_ = 0;
  std::set<std::pair<MemberId, MemberId>> broken_links_;
  std::uint64_t proposed_ = 0, refused_ = 0;
};

void run_histories(bool is_pair) {
  const std::uint64_t one = number_in("FLURM_SEED", 0);
  const std::uint64_t first = one != 0 ? one : 1, count = one != 0 ? 1 : count_of_seeds(3000);
  int broken = 0;
  Seen all;
  for (std::uint64_t seed = first; seed < first + count && broken < 10; ++seed) {
    try {
      History history(seed, one != 0, is_pair);
      history.run();
      const Seen& seen = history.seen();
      all.leaders += seen.leaders;
      all.committed += seen.committed;
      all.cuts += seen.cuts;
      all.undone_members += seen.undone_members;
      all.settled_members += seen.settled_members;
      all.snapshots += seen.snapshots;
      all.reads += seen.reads;
    } catch (const Broken& error) {
      ++broken;
      ADD_FAILURE() << "FLURM_SEED=" << seed << ": " << error.what();
    }
  }
  std::cout << fmt::format(
      "{} histories: {} leaders, {} entries committed, {} cuts, {} changes of members and {} undone, {} snapshots "
      "installed, {} reads\n",
      count, all.leaders, all.committed, all.cuts, all.settled_members, all.undone_members, all.snapshots, all.reads);
  // Otherwise it has tested nothing.
  if (count < 1000) return;
  EXPECT_GT(all.leaders, count);
  EXPECT_GT(all.cuts, count / 10);
  EXPECT_GT(all.undone_members, 0);
  EXPECT_GT(all.snapshots, count / 10);
  EXPECT_GT(all.reads, count / 10);
}

TEST(RaftRandom, NothingThatGoesWrongBreaksAPromise) { run_histories(false); }
TEST(RaftRandom, NorWhereOneOfTwoGoesOnAlone) { run_histories(true); }

}  // namespace
}  // namespace flurm::raft::testing
