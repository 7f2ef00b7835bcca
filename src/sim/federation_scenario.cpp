// sim/federation_scenario.cpp — three federated clusters, their users and their faults. See scenario.hpp.
#include <algorithm>
#include <array>

#include "ctld/core.hpp"
#include "fmt/format.h"
#include "sim/federation_checks.hpp"
#include "sim/registrar.hpp"
#include "sim/scenario.hpp"

namespace flurm::sim {
namespace {

/// The single-cluster scenario checks after every event. Here that would dominate the cost of a seed.
constexpr Micros kCheckInterval = 100 * kMilli;
/// Several times the protocol's response timeout and the scheduler's interval.
constexpr Micros kConvergenceLimit = 200 * kSecond;

class FederationScenario {
 public:
  FederationScenario(std::uint64_t seed, bool trace) : world_(seed), trace_(trace) {}

  Outcome run() {
    build();
    wait_for("at start", [this] { return check_links(clusters_); });
    for (const auto& cluster : clusters_) {
      cluster->client->choose_clusters({"red", "green", "blue", "red,green", "red,blue", "green,blue"});
      cluster->client->start();
    }
    wait_for("before the faults",
             [this] { return count_remote_runs(clusters_, ledger_) > 0 ? "" : "no job ran on another cluster"; });
    inject_faults();
    for (const auto& cluster : clusters_) cluster->client->rest();
    pass(repaired_at_);
    wait_for("after the faults", [this] { return check_converged(); });
    if (broken_.empty()) broken_ = check_runs(clusters_, ledger_);
    if (trace_) fmt::print("{}", describe_federation(clusters_, ledger_));
    return outcome();
  }

 private:
  const auto& any_of(const auto& choices) { return choices[random_.between(0, choices.size() - 1)]; }

  void build() {
    world_.latency_max = random_.chance(0.3) ? 10'000 : 400;
    for (const char* name : {"red", "green", "blue"}) {
      const auto id = static_cast<std::uint32_t>(clusters_.size() + 1);
      clusters_.push_back(std::make_unique<MemberCluster>(id, name, id == 1 || random_.chance(0.3) ? 3 : 1, ledger_));
    }
    registrar_.start(any_of(std::array{wire::v22_05, wire::v24_11, wire::v26_05}));
  }

  void pass(Micros until) {
    while (broken_.empty() && world_.now() < until) {
      const Micros next = std::min(until, world_.now() + kCheckInterval);
      while (world_.step(next)) {
      }
      for (const auto& cluster : clusters_)
        if (broken_.empty()) broken_ = cluster->judge.look();
    }
  }

  /// Runs until `check` reports nothing.
  void wait_for(std::string_view phase, const std::function<std::string()>& check) {
    for (const Micros limit = world_.now() + kConvergenceLimit; broken_.empty(); pass(world_.now() + kCheckInterval)) {
      const std::string missing = check();
      if (missing.empty()) return;
      if (world_.now() >= limit) broken_ = fmt::format("{}: {}", phase, missing);
    }
  }

  std::string check_converged() {
    std::string broken = check_links(clusters_);
    if (broken.empty()) broken = check_drained(clusters_, ledger_);
    for (const auto& cluster : clusters_)
      if (broken.empty()) broken = cluster->judge.end();
    return broken;
  }

  void inject_faults() {
    world_.link_breaks = random_.chance(0.2) ? 0.005 : 0;
    world_.sibling_breaks = any_of(std::array{0.0, 0.02, 0.08});
    for (const Micros end = world_.now() + random_.between(4, 8) * kSecond; broken_.empty() && world_.now() < end;) {
      pass(world_.now() + random_.between(100, 1200) * kMilli);
      const MemberCluster& cluster = *any_of(clusters_);
      await_exchange(cluster);
      if (broken_.empty()) fault(cluster);
    }
    world_.link_breaks = world_.sibling_breaks = 0;
    repaired_at_ = std::max(repaired_at_, world_.now() + World::kLateDeliveryMax);
  }

  /// An exchange takes milliseconds, so a fault at a random time would rarely interrupt one.
  void await_exchange(const MemberCluster& cluster) {
    if (const Controller* leader = cluster.judge.leader()) {
      const fed::Federation& federation = leader->core().replica().federation();
      const std::uint64_t before = federation.last_number;
      const Micros limit = world_.now() + 3 * kCheckInterval;
      while (federation.last_number == before && world_.step(limit)) {
      }
    }
    pass(world_.now() + random_.between(1, 20 * world_.latency_max));
  }

  void fault(const MemberCluster& cluster) {
    Controller* victim = any_of(cluster.controllers).get();
    for (const auto& each : cluster.controllers)
      if (each.get() == cluster.judge.leader() && random_.chance(0.7)) victim = each.get();
    Machine& machine = victim->machine();
    if (!victim->running() || machine.frozen) return;
    switch (const std::uint64_t kind = random_.between(0, 6)) {
      case 0:
      case 1:
        victim->kill(kind == 0);
        return repair_later(machine.name + (kind == 0 ? " loses power" : " is killed"), [victim] { victim->start(); });
      case 2:
        world_.freeze(machine);
        return repair_later(machine.name + " is frozen", [this, &machine] { world_.thaw(machine); });
      case 3:
        machine.disk.sync_us_max = 100 * kMilli;
        return repair_later(machine.name + " has a slow disk",
                            [&machine] { machine.disk.sync_us_max = Disk{}.sync_us_max; });
      case 4:  // the siblings still reach a leader that is being replaced
        if (cluster.controllers.size() > 1) return partition(machine.name, {&machine}, cluster);
        [[fallthrough]];
      default:
        std::vector<const Machine*> all;
        for (const auto& each : cluster.controllers) all.push_back(&each->machine());
        partition(cluster.name, all, *clusters_[(cluster.id + random_.between(0, 1)) % clusters_.size()]);
    }
  }

  void partition(const std::string& name, const std::vector<const Machine*>& side, const MemberCluster& from) {
    std::vector<std::pair<const Machine*, const Machine*>> cuts;
    for (const Machine* machine : side)
      for (const auto& other : from.controllers)
        if (machine != &other->machine()) cuts.emplace_back(machine, &other->machine());
    for (const auto& [a, b] : cuts) world_.cut(*a, *b);
    repair_later(fmt::format("{} is partitioned from {}", name, from.name), [this, cuts] {
      for (const auto& [a, b] : cuts) world_.join(*a, *b);
    });
  }

  /// A few faults outlast MessageTimeout, or the time after which an origin investigates an unused lock.
  void repair_later(const std::string& what, std::function<void()> repair) {
    const std::uint64_t ms = random_.chance(0.02) ? random_.between(10'000, 40'000) : random_.between(50, 3000);
    ++faults_;
    if (trace_) fmt::print("{:>12} us  {} for {} ms\n", world_.now(), what, ms);
    const Micros when = world_.now() + ms * kMilli;
    repaired_at_ = std::max(repaired_at_, when);
    world_.at(when, nullptr, std::move(repair));
  }

  Outcome outcome() const {
    Outcome result{.broken = broken_,
                   .fingerprint = world_.fingerprint(),
                   .events = world_.events(),
                   .faults = faults_,
                   .virtual_s = static_cast<double>(world_.now()) / 1e6,
                   .remote_runs = count_remote_runs(clusters_, ledger_)};
    for (const auto& cluster : clusters_) {
      result.jobs += cluster->promises.accepted.size();
      result.elections += cluster->judge.terms();
    }
    return result;
  }

  World world_;
  Random& random_ = world_.random();
  const bool trace_;
  Ledger ledger_;
  MemberClusters clusters_;
  Registrar registrar_{clusters_};
  std::string broken_;
  Micros repaired_at_ = 0;
  std::uint64_t faults_ = 0;
};

}  // namespace

Outcome run_federation_scenario(std::uint64_t seed, bool trace) {
  // Never destroyed, because killed processes still refer to it.
  static auto* const scenario = new FederationScenario(seed, trace);
  return scenario->run();
}

}  // namespace flurm::sim
