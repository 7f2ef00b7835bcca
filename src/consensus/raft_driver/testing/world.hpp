// raft_driver/testing/world.hpp — whole members for tests, each with a simulated disk and a machine that counts, in a
// network that keeps every message until somebody delivers it. Throws Broken when two machines have had different
// entries.
#pragma once
#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fmt/format.h"
#include "raft/testing/world.hpp"
#include "raft_driver/member.hpp"
#include "wal/testing/simulated_disk.hpp"

namespace flurm::member::testing {

using raft::MemberId;
using raft::Role;
using raft::testing::Broken;
using raft::testing::mix;
using wal::testing::SimulatedDisk;

/// What has happened, so that the test knows that it has tested something.
struct Seen {
  std::uint64_t applied = 0, crashes = 0, failures = 0, reopened = 0, refused = 0, saved = 0, installed = 0;
};

struct World {
  std::vector<std::uint64_t> sums;  ///< of the machine after each entry
  std::deque<raft::Message> network;
  Seen seen;

  void check(MemberId id, std::uint64_t count, std::uint64_t sum) {
    if (count == sums.size() + 1) {
      sums.push_back(sum);
      ++seen.applied;
    }
    if (count > sums.size() || (count > 0 && sums[count - 1] != sum))
      throw Broken(fmt::format("member {} has another state after {} entries", id, count));
  }
};

/// A member with its disk and its machine, which counts entries and has a sum of them.
class Node final : public Surroundings, public Machine {
 public:
  Node(World& world, const Options& options, std::vector<raft::Member> founders, std::uint64_t seed)
      : disk(seed), world_(world), options_(options), founders_(std::move(founders)) {}

  MemberId id() const { return options_.core.self; }
  bool is_up() const { return member != nullptr; }

  void start(std::uint64_t seed) {
    options_.core.seed = seed;
    disk.forget_plan();
    worker_ = std::make_unique<Disk>(
        disk, wal::Options{.self = id(), .segment_bytes = 16 << 10, .memory_bytes = 0, .trailing = seed % 20});
    auto opened = worker_->open(founders_);
    if (!opened) {
      // A full disk may keep a log from opening, and nothing else.
      if (opened.error().code != Errc::io) throw Broken(fmt::format("member {}: {}", id(), opened.error().text));
      disk.set_capacity(~std::uint64_t{0});
      worker_.reset();
      return;
    }
    count_ = sum_ = 0;
    auto made = LogMember::open(options_, std::move(*opened), *this, *this);
    if (!made) throw Broken(fmt::format("member {}: {}", id(), made.error().text));
    member = std::move(*made);
  }

  void crash(bool loses_power) {
    ++world_.seen.crashes;
    member.reset();
    worker_.reset();
    work_.clear();
    answers_.clear();
    jobs_.clear();
    loses_power ? disk.power_cut() : disk.restart();
  }

  /// The disk's thread: does what has come so far, or the next part of what can wait.
  void store(std::uint64_t most) {
    std::vector<Work> work;
    for (; most > 0 && !work_.empty(); --most) {
      work.push_back(std::move(work_.front()));
      work_.pop_front();
    }
    std::vector<Answer> answers;
    if (work.empty()) worker_->tend(answers);
    worker_->run(std::move(work), answers);
    std::ranges::move(answers, std::back_inserter(answers_));
  }

  void hear() {
    if (answers_.empty()) return;
    Answer answer = std::move(answers_.front());
    answers_.pop_front();
    count(answer);
    if (auto taken = member->take(std::move(answer)); !taken)
      throw Broken(fmt::format("member {}: {}", id(), taken.error().text));
  }

  void finish_snapshot() {
    if (jobs_.empty()) return;
    auto job = std::move(jobs_.front());
    jobs_.pop_front();
    member->snapshot_made(job());
  }

  bool is_busy() const { return !work_.empty() || !answers_.empty() || !jobs_.empty(); }
  std::uint64_t applied_count() const { return count_; }

  void send(raft::Message message) override { world_.network.push_back(std::move(message)); }
  void work(Work work) override { work_.push_back(std::move(work)); }
  void make_snapshot(std::move_only_function<Save()> job) override { jobs_.push_back(std::move(job)); }
  void answer(const raft::Read&) override {}

  void apply(std::string_view entry) override {
    ++count_;
    sum_ = mix(sum_, std::hash<std::string_view>()(entry));
    world_.check(id(), count_, sum_);
  }
  std::move_only_function<std::string()> take_snapshot() override {
    return [count = count_, sum = sum_] { return fmt::format("{:020} {:020}{:>2000}", count, sum, "."); };
  }
  std::size_t records() const override { return 100; }
  Result<void> restore(std::string_view snapshot) override {
    const std::string text(snapshot);
    count_ = std::stoull(text.substr(0, 20));
    sum_ = std::stoull(text.substr(21, 20));
    world_.check(id(), count_, sum_);
    return {};
  }

  SimulatedDisk disk;
  std::unique_ptr<LogMember> member;

 private:
  void count(const Answer& answer) {
    world_.seen.failures += std::holds_alternative<Failed>(answer);
    world_.seen.reopened += std::holds_alternative<Opened>(answer);
    world_.seen.refused += std::holds_alternative<PieceRefused>(answer);
    world_.seen.saved += std::holds_alternative<Saved>(answer);
    const auto* piece = std::get_if<PieceWritten>(&answer);
    world_.seen.installed += piece && piece->piece.end() == piece->piece.size;
  }

  World& world_;
  Options options_;
  std::vector<raft::Member> founders_;
  std::unique_ptr<Disk> worker_;
  std::deque<Work> work_;
  std::deque<Answer> answers_;
  std::deque<std::move_only_function<Save()>> jobs_;
  std::uint64_t count_ = 0, sum_ = 0;
};

struct Cluster {
  World world;
  std::vector<std::unique_ptr<Node>> nodes;

  void hand(raft::Message message) {
    Node& to = *nodes.at(message.to - 1);
    if (!to.is_up()) return;
    if (auto received = to.member->receive(std::move(message)); !received) throw Broken(received.error().text);
  }

  /// Until nothing is under way.
  void settle() {
    for (bool busy = true; busy;) {
      busy = !world.network.empty();
      for (std::size_t n = world.network.size(); n > 0; --n) {
        raft::Message message = std::move(world.network.front());
        world.network.pop_front();
        hand(std::move(message));
      }
      for (auto& node : nodes) {
        if (!node->is_up()) continue;
        node->store(100);
        node->store(0);
        while (node->is_busy()) {
          node->hear();
          node->finish_snapshot();
          node->store(100);
          busy = true;
        }
      }
    }
  }
};

}  // namespace flurm::member::testing
