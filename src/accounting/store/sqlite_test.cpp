// store/sqlite_test.cpp — values there and back, and statements that are used again.
#include "store/sqlite.hpp"

#include <gtest/gtest.h>

#include "store/scratch_database.hpp"
#include "store/select_list.hpp"

namespace flurm::store {
namespace {

class SqliteFile : public testing::Test {
 protected:
  void SetUp() override {
    if (scratch.place().kind != Place::Kind::sqlite) GTEST_SKIP() << "only applies to SQLite";
    file.emplace(path);
    file->run("CREATE TABLE t (n BIGINT CHECK (n < 1000), v)");
  }
  std::vector<Row> rows(const std::string& sql, const Row& values = {}) {
    std::vector<Row> all;
    file->run(sql, values, [&](const Row& row) { all.push_back(row); });
    return all;
  }

  test::ScratchDatabase scratch;
  std::string path = scratch.place().path + " with \"blanks\"";
  std::optional<Sqlite> file;
};

TEST_F(SqliteFile, gives_back_each_value_whatever_the_row_before_had) {
  const Row given{std::string(100, 'x'), "", INT64_MIN, "größer", 0.5, "12"};
  std::vector<Row> wanted;
  for (const Value& value : given) {
    file->run("INSERT INTO t VALUES (?, ?)", {std::ssize(wanted), value});
    wanted.push_back({value});
  }
  EXPECT_EQ(rows("SELECT v FROM t ORDER BY n"), wanted);
  EXPECT_EQ(rows("SELECT max(n) FROM t WHERE n < 0"), std::vector<Row>{{0}});
}

TEST(Numbers, are_read_from_the_front_of_a_text_and_missed_where_there_is_none) {
  Numbers numbers("7 -1 1=4,2=800");
  EXPECT_EQ(numbers.next(), 7);
  EXPECT_EQ(numbers.next<std::uint32_t>(), 0xffffffffU);
  EXPECT_EQ(numbers.rest(), "1=4,2=800");
  Numbers one("7");
  one.next();
  EXPECT_THROW(one.next(), DatabaseError);
}

TEST_F(SqliteFile, tells_refused_values_from_other_errors_and_goes_on) {
  const std::string insert = "INSERT INTO t VALUES (?, ?)";
  file->run(insert, {1, "kept"});
  EXPECT_THROW(file->run(insert, {1000, "refused"}), ValuesRefused);
  try {
    file->run("INSERT INTO none VALUES (1)");
    ADD_FAILURE();
  } catch (const DatabaseError& error) {
    EXPECT_EQ(dynamic_cast<const ValuesRefused*>(&error), nullptr) << error.what();
  }
  file->run(insert, {2, "next"});
  EXPECT_EQ(rows("SELECT v FROM t ORDER BY n"), (std::vector<Row>{{"kept"}, {"next"}}));
}

TEST_F(SqliteFile, sees_what_others_write_after_a_visit_was_broken_off) {
  file->run("INSERT INTO t VALUES (1, 1), (2, 2)");
  EXPECT_THROW(file->run("SELECT n FROM t", {}, [](const Row&) { throw std::length_error("enough"); }),
               std::length_error);
  Sqlite(path).run("DELETE FROM t");
  EXPECT_EQ(rows("SELECT count(*) FROM t"), std::vector<Row>{{0}});
}

TEST_F(SqliteFile, follows_a_changed_table_with_a_kept_statement) {
  file->run("INSERT INTO t VALUES (1, 2)");
  EXPECT_EQ(rows("SELECT * FROM t"), (std::vector<Row>{{1, 2}}));
  Sqlite(path).run("ALTER TABLE t ADD COLUMN more BIGINT DEFAULT 3");
  EXPECT_EQ(rows("SELECT * FROM t"), (std::vector<Row>{{1, 2, 3}}));
}

}  // namespace
}  // namespace flurm::store
