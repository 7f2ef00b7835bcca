// migrate/migrate_test.cpp — random orders, jobs, failures and interrupted steps. Slurm is played by a second state,
// with which only files are exchanged. The real daemons are in tests/e2e/migration/test_migration*.py.
#include <random>

#include "base/slurm_releases.hpp"
#include "gtest/gtest.h"
#include "migrate/orders.hpp"
#include "state/world.hpp"
#include "state_convert/handover.hpp"

namespace flurm::migrate {
namespace {

using state::Migration;
using state::test::World;
using Mode = Migration::Mode;
using Phase = Migration::Phase;
using Queue = std::multimap<std::uint32_t, std::string>;

constexpr unsigned kSeeds = 50, kMoves = 40;

std::string shown(const model::Job& job) {
  return fmt::format("{} {} {}", model::job_state_name(job.state), job.time_limit, job.payload->script);
}

struct Site {
  std::mt19937 random;
  conf::Config config;
  std::uint16_t protocol = wire::kVersions.at(random() % wire::kVersions.size());
  World ours = shadow(), slurm = empty();
  Queue submitted;

  explicit Site(unsigned seed) : random(seed) { config.cluster_name = "test"; }

  static World empty() {
    World world;
    return world;
  }
  World shadow() const {
    World world = empty();
    move(world, {.mode = Mode::shadow, .slurm_protocol = protocol});
    return world;
  }
  static void move(World& world, Migration to) { EXPECT_EQ(world.run(state::SetMigration{std::move(to)}).text, ""); }
  const Migration& migration() const { return ours.state.migration; }
  bool at_rest() const { return migration().phase == Phase::none && !migration().going_back; }

  bool order(std::optional<Mode> mode) {
    const auto to = after_order(ours.state, {.mode = mode, .partitions = mode == Mode::active ? "all" : ""},
                                slurm.state.next_job_id);
    if (to && *to != migration()) move(ours, *to);
    return to.has_value();
  }

  void carry(const World& from, World& to, bool is_interrupted) {
    const auto files = handover::write_slurm(from.state, config, protocol, {});
    ASSERT_TRUE(files) << files.error().text;
    auto import = handover::read_slurm(*files, to.state, config, handover::Part::all);
    ASSERT_TRUE(import) << import.error().text;
    if (is_interrupted) import->commands.resize(random() % (import->commands.size() + 1));
    for (state::Command& command : import->commands) EXPECT_EQ(to.run(std::move(command)).code, Errc::success);
  }

  /// What the Driver does in the present phase.
  void step(bool fails) {
    const Phase phase = migration().phase;
    if (at_rest()) return;
    if (phase == Phase::adopting) carry(slurm, ours, fails);
    if (fails) {
      if (phase == Phase::stopping_slurm || phase == Phase::writing) move(ours, after_failure(migration(), "failed"));
      ours.state = state::load(state::save(ours.state)).value();
      return;
    }
    if (phase == Phase::writing) {
      slurm = shadow();
      slurm.state.migration.phase = Phase::adopting;
      carry(ours, slurm, false);
      move(slurm, after_phase(slurm.state.migration));
    }
    move(ours, after_phase(migration()));
  }
  void settle() {
    while (!at_rest() && !testing::Test::HasFailure()) step(false);
  }
  void roll_back() {
    EXPECT_TRUE(order(std::nullopt));
    settle();
  }

  void submit() {
    if (!at_rest()) return;
    World& side = migration().mode == Mode::shadow || (migration().mode == Mode::active && random() % 2) ? slurm : ours;
    state::SubmitJob job = side.job(1 + random() % 100);
    job.payload.script = fmt::format("#!/bin/sh\necho {}\n", random());
    const JobId id = side.run(std::move(job)).job;
    const model::NodeId node = random() % 4;
    side.start(id, node, std::uint64_t{1} << random() % 4);
    if (side.at(id).state.running()) side.run(state::LaunchAnswered{.job = id});
    submitted.emplace(id.v, shown(side.at(id)));
  }

  void any_move() {
    const auto choice = random() % 16;
    if (choice < 4)
      order(static_cast<Mode>(choice));
    else if (choice == 4)
      order(std::nullopt);
    else if (choice < 11)
      step(choice < 7);
    else
      submit();
  }
  void wander() {
    for (unsigned i = 0; i < kMoves; ++i) any_move();
  }

  Queue queue() const {
    Queue all;
    const auto add = [&](std::uint64_t id, const auto& job) {
      all.emplace(id, shown(*job));
      return true;
    };
    ours.state.jobs.for_each(add);
    if (migration().beside_slurm()) slurm.state.jobs.for_each(add);
    return all;
  }
};

void for_random_sites(void (*property)(Site&)) {
  for (unsigned seed = 1; seed <= kSeeds && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Site site(seed);
    property(site);
  }
}

TEST(Migration, prop_valid_mode_transitions) {
  for_random_sites([](Site& site) {
    // From and to standalone, shadow, active, primary.
    constexpr std::string_view kAllowed[] = {"x...", "xxx.", "xxxx", "x.xx"};
    for (unsigned i = 0; i < kMoves; ++i) {
      if (site.random() % 4 == 0) site.roll_back();
      const Mode from = site.migration().mode, to = static_cast<Mode>(site.random() % 4);
      const bool allowed = kAllowed[std::to_underlying(from)][std::to_underlying(to)] == 'x';
      EXPECT_EQ(site.order(to), allowed) << name_of(from) << " to " << name_of(to);
      site.settle();
      EXPECT_EQ(site.migration().mode, allowed ? to : from);
    }
  });
}

TEST(Migration, prop_no_job_loss) {
  for_random_sites([](Site& site) {
    for (unsigned i = 0; i < 3 * kMoves; ++i) {
      site.any_move();
      if (site.migration().phase == Phase::adopting) continue;
      ASSERT_EQ(site.queue(), site.submitted);
    }
    for (const auto& [id, text] : site.submitted) EXPECT_EQ(site.submitted.count(id), 1U);
  });
}

TEST(Migration, prop_rollback_idempotent) {
  for_random_sites([](Site& site) {
    site.wander();
    site.roll_back();
    Migration once = site.migration();
    const std::uint64_t slurms = state::state_hash(site.slurm.state);
    site.roll_back();
    once.revision = site.migration().revision;
    EXPECT_EQ(site.migration(), once);
    EXPECT_EQ(state::state_hash(site.slurm.state), slurms);
  });
}

TEST(Migration, prop_rollback_preserves_state) {
  for_random_sites([](Site& site) {
    site.wander();
    site.roll_back();
    EXPECT_EQ(site.migration().mode, Mode::shadow);
    EXPECT_TRUE(site.ours.state.jobs.empty());
    EXPECT_EQ(site.queue(), site.submitted);
    for (const auto& [id, text] : site.submitted) EXPECT_GT(site.slurm.state.next_job_id, id);
  });
}

/// Neither a controller that starts again with --shadow, nor an order given twice, changes anything.
TEST(Migration, prop_cluster_registration_idempotent) {
  for_random_sites([](Site& site) {
    site.wander();
    site.settle();
    EXPECT_TRUE(site.order(site.migration().mode));
    const Migration before = site.migration();
    EXPECT_EQ(site.ours.run(state::SetMigration{{.mode = Mode::shadow}}).code, Errc::outdated);
    EXPECT_TRUE(site.order(before.mode));
    EXPECT_EQ(site.migration(), before);
    EXPECT_EQ(site.queue(), site.submitted);
  });
}

}  // namespace
}  // namespace flurm::migrate
