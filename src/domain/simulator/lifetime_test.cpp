// simulator/lifetime_test.cpp — what must not depend on a cluster's age, in random histories.
//
// FLURM_SEEDS=5000 runs more; FLURM_SEED=17 runs one and prints its outcomes.
#include <gtest/gtest.h>

#include "base/testing/seeds.hpp"
#include "fmt/ranges.h"
#include "simulator/testing/history.hpp"
#include "state/format.hpp"
#include "state/nodes/removed_nodes.hpp"

namespace flurm::simulator::test {
namespace {

constexpr int kStepsWithRequests = 40, kSteps = 70;
/// Of release 0.3.0, which keeps its faults.
constexpr std::uint16_t kReleasedFormat = 15;

/// A history on a cluster that purges early.
struct Recording {
  Recording(std::uint64_t from, std::uint16_t format)
      : seed(from),
        history(seed),
        site(history.draw_slurm_conf()),
        min_job_age(seed % 2 == 0 ? "MinJobAge=2\n" : "MinJobAge=20\n"),
        cluster(site + min_job_age, format),
        initial(cluster.state()) {
    for (int step = 0; step < kSteps; ++step) {
      if (step < kStepsWithRequests) requests.emplace_back(history.draw_request(cluster.state()))(cluster);
      cluster.step();
    }
  }

  /// Returns the first outcome that differs on `other`, or nothing.
  std::string repeat_on(Cluster& other) const {
    for (std::size_t step = 0; step < kSteps; ++step) {
      if (step < requests.size()) requests[step](other);
      other.step();
    }
    const auto [first, second] = std::ranges::mismatch(cluster.outcomes(), other.outcomes());
    const bool first_ends = first == cluster.outcomes().end(), second_ends = second == other.outcomes().end();
    if (first_ends && second_ends) return {};
    return fmt::format("'{}' became '{}'", first_ends ? "" : *first, second_ends ? "" : *second);
  }

  std::uint64_t seed;
  History history;
  std::string site, min_job_age;
  Cluster cluster;
  state::ClusterState initial;
  std::vector<Request> requests;
};

std::string dependence_on_min_job_age(Recording& recorded) {
  Cluster keeping(recorded.site + "MinJobAge=60000\n", recorded.initial.format);
  return recorded.repeat_on(keeping);
}

std::string effect_of_disturbances(Recording& recorded) {
  const std::array kinds{&Cluster::install_snapshot, &Cluster::fail_over, &Cluster::restart, &Cluster::reconfigure};
  Cluster disturbed(recorded.site + recorded.min_job_age, recorded.initial.format);
  std::mt19937_64 dice(~recorded.seed);
  disturbed.before_command = [&] {
    if (dice() % 16 == 0) (disturbed.*kinds[dice() % kinds.size()])();
  };
  return recorded.repeat_on(disturbed);
}

/// Without the statistics, which have a fixed size for each partition and user, and the bounded records of attempts,
/// goodput and nodes' health.
std::size_t stored_size(state::ClusterState state) {
  state.totals = {};
  state.run_history = {};
  state.attempts = {};
  state.goodput = {};
  state.user_failures = {};
  PersistentMap(state.nodes).for_each([&](std::uint64_t id, const auto& node) {
    auto copy = std::make_shared<model::Node>(*node);
    copy->health.reset();
    state.nodes.set(id, std::move(copy));
    return true;
  });
  return state::save(state).size();
}

std::size_t index_entries(const state::ClusterState& state) {
  return state.pending.size() + state.active.size() + state.dependent.size() + state.planned.size() +
         state.timed.size() + state.array_tasks.size() + state.array_counts.size() + state.job_effects.size() +
         state.submitted.size() + state.tasks_without_record + state.pending_tasks + state.next_node_id;
}

std::string leftovers(Recording& recorded) {
  Cluster& cluster = recorded.cluster;
  for (int step = 0; step < 3; ++step) {
    PersistentMap(cluster.state().jobs).for_each([&](std::uint64_t, const auto& job) {
      if (!job->state.finished()) cluster.run(state::CancelJobs{.targets = {{.job = job->id}}});
      return true;
    });
    cluster.step();
  }
  cluster.run(state::DeleteReservation{.name = History::kReservation});
  for (const char* name : History::kDynamicNodes) cluster.run(state::RemoveNode{.name = name});
  for (const char* name : {"n1", "n2"}) {
    cluster.run(state::UpdateNodes{.nodes = {cluster.state().node(name)->id}, .state = node_flag::resume});
    cluster.register_node(name);
  }
  for (int step = 0; step < 2; ++step) cluster.step(state::kRemovedNodeAgeS);
  const state::ClusterState &before = recorded.initial, &after = cluster.state();
  if (stored_size(after) == stored_size(before) && index_entries(after) == index_entries(before)) return {};
  return fmt::format("{} bytes and {} index entries became {} and {}, with {} jobs and {} nodes", stored_size(before),
                     index_entries(before), stored_size(after), index_entries(after), after.jobs.size(),
                     after.nodes.size());
}

using Property = std::string(Recording&);

void expect_to_hold(Property* violation) {
  const std::uint64_t one = number_in("FLURM_SEED", 0);
  const std::uint64_t first = one != 0 ? one : 1, count = one != 0 ? 1 : count_of_seeds(200);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    Recording recorded(seed, state::kFormat);
    if (one != 0) fmt::print("{}{}\n", recorded.site, fmt::join(recorded.cluster.outcomes(), "\n"));
    EXPECT_EQ(violation(recorded), "") << "seed " << seed;
  }
}

TEST(Lifetime, no_outcome_depends_on_min_job_age) { expect_to_hold(dependence_on_min_job_age); }

TEST(Lifetime, no_outcome_depends_on_a_snapshot_failover_restart_or_reconfiguration) {
  expect_to_hold(effect_of_disturbances);
}

TEST(Lifetime, a_snapshot_restores_every_index) {
  expect_to_hold([](Recording& recorded) -> std::string {
    Cluster cluster(recorded.site + recorded.min_job_age, recorded.initial.format);
    for (const Request& request : recorded.requests) {
      request(cluster);
      cluster.step();
      const std::size_t before = index_entries(cluster.state());
      cluster.install_snapshot();
      if (const std::size_t after = index_entries(cluster.state()); after != before)
        return fmt::format("{} index entries became {}", before, after);
    }
    return {};
  });
}

TEST(Lifetime, the_state_returns_to_its_size) { expect_to_hold(leftovers); }

TEST(Lifetime, the_histories_find_the_faults_of_a_released_format) {
  constexpr int kSeeds = 40;
  int purges_matter = 0, leaks = 0;
  std::uint64_t started = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Recording recorded(seed, kReleasedFormat);
    started += recorded.cluster.state().totals.started;
    purges_matter += dependence_on_min_job_age(recorded).empty() ? 0 : 1;
    leaks += leftovers(recorded).empty() ? 0 : 1;
  }
  fmt::print("{} seeds: {} runs of jobs, {} depend on MinJobAge, {} leak\n", kSeeds, started, purges_matter, leaks);
  EXPECT_GT(started, 15 * kSeeds);
  EXPECT_GT(purges_matter, 0);
  EXPECT_GT(leaks, 0);
}

}  // namespace
}  // namespace flurm::simulator::test
