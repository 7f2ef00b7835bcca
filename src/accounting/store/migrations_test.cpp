// store/migrations_test.cpp — a change of the schema goes on behind whichever statement its process was killed.
#include "store/migrations.hpp"

#include <csignal>
#include <string_view>

#include "gtest/gtest.h"
#include "store/scratch_database.hpp"

namespace flurm::store {
namespace {

/// Migrates as far as the first `statements` of migrations()[index], and is killed there.
void die_in(const Place& place, std::size_t index, std::size_t statements) {
  std::vector<Migration> some = migrations();
  some.resize(index + 1);
  some.back().statements.resize(statements);
  some.back().finish = [](Session&) { (void)std::raise(SIGKILL); };
  Session session(place);
  migrate(session, some);
}

/// Those that were made by CREATE INDEX.
std::int64_t count_indexes(Session& session) {
  switch (session.kind()) {
    case Place::Kind::sqlite:
      return session.number("SELECT COUNT(*) FROM sqlite_master WHERE type = 'index' AND sql IS NOT NULL");
    case Place::Kind::mysql:
      return session.number(
          "SELECT COUNT(DISTINCT index_name) FROM information_schema.statistics WHERE table_schema = DATABASE() AND "
          "non_unique = 1");
    case Place::Kind::pgsql:
      return session.number(
          "SELECT COUNT(*) FROM pg_indexes WHERE schemaname = current_schema() AND indexdef LIKE 'CREATE INDEX%'");
  }
  return 0;
}

/// What a later migration makes a row of last_numbers of.
void fill_first_schema(Session& session) {
  session.execute("INSERT INTO meta (name, value) VALUES ('next_assoc', 8), ('next_wckey', 4)");
  session.execute(
      "INSERT INTO clusters (name, control_host, control_port, last_port, rpc_version, dimensions, classification, "
      "flags, plugin_id_select, nodes, tres, deleted, created, modified) VALUES ('c', '', 0, 0, 0, 0, 0, 0, 0, '', '', "
      "0, 0, 0)");
}

TEST(Migrations, go_on_after_a_kill_behind_each_statement) {
  const test::ScratchDatabase database;
  const std::span<const Migration> all = migrations();
  std::int64_t indexes = 0;
  for (std::size_t index = 0; index < all.size(); ++index) {
    for (std::size_t done = 1; done <= all[index].statements.size(); ++done) {
      const std::string_view last = all[index].statements[done - 1];
      indexes += last.starts_with("CREATE INDEX");
      ASSERT_EXIT(die_in(database.place(), index, done), ::testing::KilledBySignal(SIGKILL), "") << last;
    }
    Session session(database.place());
    migrate(session, all.first(index + 1));
    if (index == 0) fill_first_schema(session);
  }
  Session session(database.place());
  EXPECT_EQ(session.number("SELECT value FROM meta WHERE name = 'schema'"), all.back().version);
  EXPECT_EQ(count_indexes(session), indexes);
  EXPECT_EQ(session.query("SELECT cluster, assoc, wckey FROM last_numbers"), (std::vector<Row>{{"c", 7, 3}}));
  EXPECT_TRUE(session.query("SELECT j.sluid, a.comment, a.cluster_number FROM jobs j, assocs a").empty());
}

}  // namespace
}  // namespace flurm::store
