// store/plans_test.cpp — the common questions are answered from indexes: the database's own plan for each statement has
// no pass over all jobs or steps. tests/e2e/accounting/test_query_plans.py runs it on the other databases.
#include <algorithm>
#include <concepts>
#include <numeric>
#include <optional>

#include "fmt/format.h"
#include "gtest/gtest.h"
#include "store/migrations.hpp"
#include "store/scratch_database.hpp"
#include "store/store.hpp"

namespace flurm::store {
namespace {

/// So many that a plan without an index would be a mistake, for every optimizer.
constexpr std::uint32_t kJobs = 8000, kUsers = 50;
constexpr std::int64_t kHours = 4000, kHour = 3600, kDay = 24 * kHour, kBegin = 1'700'000'000, kApart = 600;

std::string literal(const Value& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
  if (const auto* real = std::get_if<double>(&value)) return fmt::format("{}", *real);
  return "'" + std::get<std::string>(value) + "'";
}

std::string text(const Value& value) {
  const auto* word = std::get_if<std::string>(&value);
  return word ? *word : literal(value);
}

class Plans : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    place_ = database_.emplace().place();
    Session session(place_);
    migrate(session);
    session.begin();
    Writer writer(session);
    for (std::uint32_t i = 0; i < kJobs; ++i) fill(writer, i);
    std::vector<IdUsage> ids;
    std::vector<ClusterUsage> clusters;
    for (std::int64_t hour = 0; hour < kHours; ++hour) {
      ids.push_back({17, 1, TimeS{kBegin + hour * kHour}, 1});
      clusters.push_back({1, TimeS{kBegin + hour * kHour}, {}});
    }
    writer.usage_writer().add("c", UsageOf::associations, acct::Period::hour, ids);
    writer.usage_writer().add("c", acct::Period::hour, clusters);
    writer.flush();
    for (int i = 0; i < 1000; ++i)  // PostgreSQL uses no index for a table of one page
      session.execute("INSERT INTO meta (name, value) VALUES (?, 0)", {"usage_closed:" + std::to_string(i)});
    session.commit();
    if (place_.kind == Place::Kind::mysql)
      session.query("ANALYZE TABLE jobs, steps, suspensions");
    else
      session.execute("ANALYZE");
  }
  static void TearDownTestSuite() { database_.reset(); }

  static void fill(Writer& writer, std::uint32_t i) {
    acct::Job job;
    job.cluster = i % 10 ? "c" : "other";
    job.job_id = i + 1;
    job.uid = i * 7919 % kUsers;
    job.assoc_id = job.uid + 10;
    job.submit = job.eligible = job.start = TimeS{kBegin + i * kApart};
    if (i % 1000) job.end = TimeS{job.start.v + 500};
    job.work_dir = std::string(200, 'x');
    writer.add(job);
    acct::Step step;
    step.db_index = job.db_index;
    step.start = job.start;
    writer.put(step);
  }

  /// Asks, and looks at the plan of all that is asked.
  template <class Ask>
  void expect_indexed(const std::string& what, Ask&& ask) {
    Session session(place_), explaining(place_);
    int questions = 0;
    session.watch([&](const std::string& sql, const Row& values) {
      if (sql.starts_with("INSERT")) return;
      ++questions;
      std::string whole;
      std::size_t next = 0;
      for (const char c : sql) c == '?' ? whole += literal(values.at(next++)) : whole += c;
      const std::string plan = explain(explaining, whole);
      EXPECT_FALSE(scans(plan)) << what << ": " << whole << "\n" << plan;
    });
    if constexpr (std::invocable<Ask, Reader&>) {
      Reader reader(session);
      ask(reader);
    } else {
      Writer writer(session);
      ask(writer);
    }
    EXPECT_GT(questions, 0) << what;
  }

  void ask_as_sacct();
  void ask_as_reports();
  void ask_for_usage();
  void change_jobs_and_steps();

 private:
  static std::string explain(Session& session, const std::string& sql) {
    std::string plan;
    session.for_each((place_.kind == Place::Kind::sqlite ? "EXPLAIN QUERY PLAN " : "EXPLAIN ") + sql, {},
                     [&](const Row& row) {
                       for (const Value& each : row) plan += text(each) + "|";
                       plan += "\n";
                     });
    return plan;
  }
  static bool scans(const std::string& plan) {
    switch (place_.kind) {
      case Place::Kind::sqlite:
        return plan.contains("SCAN");
      case Place::Kind::mysql:  // how a table is entered: all of it, or all of an index
        return plan.contains("|ALL|") || plan.contains("|index|");
      case Place::Kind::pgsql:
        return plan.contains("Seq Scan");
    }
    return true;
  }

  inline static std::optional<test::ScratchDatabase> database_;

 protected:
  inline static Place place_;
};

JobFilter day() {
  JobFilter filter;
  filter.clusters = {"c"};
  filter.period_start = TimeS{kBegin + kJobs * kApart - 10 * kDay};
  filter.period_end = TimeS{filter.period_start.v + kDay};
  return filter;
}

std::vector<acct::Job> as_sacct(Reader& reader, const JobFilter& filter, std::size_t part = 10'000) {
  std::vector<acct::Job> all;
  reader.jobs_in_parts(filter, part, [&](const std::vector<acct::Job>& jobs) {
    all.insert(all.end(), jobs.begin(), jobs.end());
    return true;
  });
  return all;
}

// Those by node, state, name and partition are sifted from the same.
void Plans::ask_as_sacct() {
  expect_indexed("a user's day", [](Reader& reader) {
    JobFilter filter = day();
    filter.uids = {7};
    const auto jobs = as_sacct(reader, filter);
    ASSERT_FALSE(jobs.empty());
    std::vector<std::uint64_t> numbers;
    for (const acct::Job& job : jobs) numbers.push_back(job.db_index);
    EXPECT_EQ(reader.steps_of(numbers, 50'000).size(), numbers.size());
  });
  expect_indexed("an association's day", [](Reader& reader) {
    JobFilter filter = day();
    filter.assoc_ids = {17};
    EXPECT_FALSE(as_sacct(reader, filter).empty());
  });
  expect_indexed("a job by its number", [](Reader& reader) {
    JobFilter filter;
    filter.clusters = {"c"};
    filter.job_ids = {778};
    EXPECT_EQ(as_sacct(reader, filter).size(), 1u);
  });
  expect_indexed("what runs away", [](Reader& reader) {
    JobFilter filter;
    filter.clusters = {"other"};
    filter.unfinished_only = true;
    EXPECT_EQ(as_sacct(reader, filter).size(), kJobs / 1000);
  });
}

TEST_F(Plans, of_many_reports_do_not_hang_on_statistics) {
  if (place_.kind != Place::Kind::mysql) GTEST_SKIP() << "MariaDB alone keeps them that long";
  Session session(place_);
  session.execute("ALTER TABLE jobs STATS_AUTO_RECALC = 0");
  session.execute("UPDATE jobs SET priority = job_id, job_id = 0");
  session.query("ANALYZE TABLE jobs");
  session.execute("UPDATE jobs SET job_id = priority");
  std::vector<std::uint32_t> fresh(1000);
  std::iota(fresh.begin(), fresh.end(), kJobs + 1);
  expect_indexed("new jobs", [&](Reader& reader) { EXPECT_TRUE(reader.jobs_of("c", fresh).empty()); });
  session.query("ANALYZE TABLE jobs");
}

TEST_F(Plans, name_the_index_for_the_jobs_of_one_user_only) {
  const auto names_it = [](std::vector<std::uint32_t> uids) {
    Session session(place_);
    bool named = false;
    session.watch([&](const std::string& sql, const Row&) { named = sql.contains("jobs_of_users_time"); });
    JobFilter filter = day();
    filter.uids = std::move(uids);
    Reader(session).jobs(filter);
    return named;
  };
  EXPECT_EQ(names_it({7}), place_.kind == Place::Kind::mysql);
  EXPECT_FALSE(names_it({7, 8}));
  EXPECT_FALSE(names_it({}));
}

// What is old is found, and whether that takes long does not depend on how much has come since.
TEST_F(Plans, of_what_is_old) {
  JobFilter filter = day();
  filter.period_start = TimeS{kBegin + 2 * kDay};
  filter.period_end = TimeS{filter.period_start.v + kDay};
  filter.uids = {7};
  Session session(place_);
  std::int64_t looked_at = 0;
  session.watch([&](const std::string& sql, const Row& values) {
    Session counting(place_);
    // What an index is entered with: all but the time of submission.
    const std::string submitted = " AND time_submit <= ?", before = " WHERE ";
    std::size_t value = 0;
    for (std::size_t at = 0; (at = sql.find(before, at)) != sql.npos;) {
      at += before.size();
      const std::size_t end = sql.find(submitted, at);
      ASSERT_NE(end, sql.npos);
      const std::string where = sql.substr(at, end - at);
      Row entered;
      for (auto marks = std::ranges::count(where, '?'); marks > 0; --marks) entered.push_back(values.at(value++));
      ++value;
      looked_at += counting.number("SELECT COUNT(*) FROM jobs WHERE " + where, entered);
    }
  });
  const auto jobs = Reader(session).jobs(filter);
  EXPECT_GT(jobs.size(), 1u);
  EXPECT_LT(looked_at, 3 * static_cast<std::int64_t>(jobs.size()) + 3);
}

TEST_F(Plans, of_a_day_read_little_more_of_an_index_than_they_find) {
  if (place_.kind != Place::Kind::mysql) GTEST_SKIP() << "MariaDB alone gets all ranges in one condition";
  Session session(place_);
  const auto entries_read = [&] { return whole(session.query("SHOW STATUS LIKE 'Handler_icp_attempts'").at(0).at(1)); };
  for (const std::vector<std::uint32_t>& uids : {std::vector<std::uint32_t>{}, {7}, {7, 8, 31}}) {
    JobFilter filter = day();
    filter.uids = uids;
    const std::int64_t before = entries_read();
    const auto found = std::ssize(Reader(session).jobs(filter));
    const std::int64_t read = entries_read() - before;
    EXPECT_GE(read, found) << uids.size() << " users";
    EXPECT_LT(read, 2 * found + 20) << uids.size() << " users";
  }
}

void Plans::ask_as_reports() {
  const std::vector<std::uint32_t> numbers = {2, 3, 4, 5};
  expect_indexed("the jobs of a batch of reports",
                 [&](Reader& reader) { EXPECT_EQ(reader.jobs_of("c", numbers).size(), 4u); });
  expect_indexed("a job and its steps", [](Reader& reader) {
    const auto job = reader.job("c", 778, TimeS{kBegin + 777 * kApart});
    ASSERT_TRUE(job);
    EXPECT_TRUE(reader.job(job->db_index));
    EXPECT_EQ(reader.steps(job->db_index).size(), 1u);
    EXPECT_TRUE(reader.step(job->db_index, 0, kNoVal32));
  });
}

void Plans::ask_for_usage() {
  const std::vector<std::uint32_t> assocs = {17}, none = {9999};
  expect_indexed("whether an association has jobs", [&](Reader& reader) {
    EXPECT_TRUE(reader.has_jobs("c", assocs));
    EXPECT_FALSE(reader.has_jobs("c", none));
  });
  expect_indexed("an hour to roll up", [](Reader& reader) {
    int jobs = 0;
    const TimeS from{kBegin + kJobs * kApart - kDay};
    reader.usage().for_jobs("c", from, TimeS{from.v + kHour}, [&](const acct::JobUse&) { ++jobs; });
    EXPECT_GE(jobs, 5);
  });
  expect_indexed("a day's usage", [](Reader& reader) {
    const TimeS from{kBegin};
    const TimeS to{from.v + kDay};
    EXPECT_EQ(reader.usage().of_ids("c", UsageOf::associations, acct::Period::hour, from, to).size(), 24u);
    EXPECT_EQ(reader.usage().of_ids("c", UsageOf::associations, acct::Period::hour, from, to, {3, 17}).size(), 24u);
    EXPECT_EQ(reader.usage().of_ids("c", UsageOf::associations, acct::Period::hour, from, to, {3}).size(), 0u);
    EXPECT_EQ(reader.usage().of_cluster("c", acct::Period::hour, from, to).size(), 24u);
  });
}

void Plans::change_jobs_and_steps() {
  std::vector<std::uint32_t> numbers(100);
  std::iota(numbers.begin(), numbers.end(), 500);
  expect_indexed("a batch of jobs that change", [&](Writer& writer) {
    writer.expect("c", numbers);
    for (const std::uint32_t number : numbers) {
      if (number % 10 == 1) continue;  // of the other cluster
      const acct::Job job = writer.job("c", number, TimeS{kBegin + (number - 1) * kApart}).value();
      writer.put(job);
      writer.put(writer.step(job.db_index, 0, kNoVal32).value());
    }
    writer.flush();
  });
}

TEST_F(Plans, of_sacct) {
  expect_indexed("everybody's day", [](Reader& reader) { EXPECT_GT(as_sacct(reader, day()).size(), 100u); });
  expect_indexed("the same in parts",
                 [](Reader& reader) { EXPECT_EQ(as_sacct(reader, day(), 20), reader.jobs(day())); });
  ask_as_sacct();
}
// PostgreSQL takes 65 535 values in a statement, and Debian's SQLite 250 000.
TEST_F(Plans, of_more_users_and_accounts_than_a_statement_takes) {
  Session session(place_);
  Reader reader(session);
  const std::vector<acct::Job> all = reader.jobs(day());
  std::vector<std::uint32_t> many(50'000);
  std::iota(many.begin(), many.end(), 0);
  JobFilter users = day(), assocs = day(), accounts = day();
  users.uids = assocs.assoc_ids = many;
  for (const std::uint32_t each : many) accounts.accounts.push_back(std::to_string(each));
  accounts.accounts.push_back(all.at(0).account);
  for (const JobFilter& filter : {users, assocs, accounts}) EXPECT_EQ(as_sacct(reader, filter), all);

  accounts.uids = {7};  // the short list counts still
  users.uids = {7};
  EXPECT_EQ(as_sacct(reader, accounts), as_sacct(reader, users));
}
TEST_F(Plans, of_reports) { ask_as_reports(); }
TEST_F(Plans, of_associations_and_rollup) { ask_for_usage(); }
TEST_F(Plans, of_a_purge) {
  const TimeS until{kBegin + 30 * kApart};
  for (const OldRecords kind : {OldRecords::steps, OldRecords::jobs}) {
    Session session(place_);
    session.begin();
    session.execute("UPDATE steps SET time_end = time_start + 1 WHERE time_start < ?", {until.v});
    const std::vector<OldKey> keys = Reader(session).old_keys(kind, "c", until);
    session.rollback();
    EXPECT_EQ(keys.size(), 27u);
    // None is that old, so all stay for the other tests.
    expect_indexed("old records", [&](Writer& writer) {
      EXPECT_EQ(writer.archiver().take_out(kind, "c", keys, TimeS{kBegin}, nullptr).records, 0u);
    });
  }
}
TEST_F(Plans, of_changes) { change_jobs_and_steps(); }

/// MariaDB's statistics are those of a few rows, as after an import into a new database.
void make_look_small(Session& session, const std::string& table) {
  session.execute(fmt::format("ALTER TABLE {} STATS_AUTO_RECALC = 0", table));
  session.execute(fmt::format("CREATE OR REPLACE TEMPORARY TABLE put_aside AS SELECT * FROM {}", table));
  session.execute(fmt::format("TRUNCATE TABLE {}", table));
  session.execute(fmt::format("INSERT IGNORE INTO {} SELECT * FROM put_aside LIMIT 40", table));
  session.query(fmt::format("ANALYZE TABLE {}", table));
  session.execute(fmt::format("INSERT IGNORE INTO {} SELECT * FROM put_aside", table));
  // As after a restart, the server has forgotten the rows that it counted since.
  session.execute(fmt::format("RENAME TABLE {} TO renamed", table));
  session.execute(fmt::format("RENAME TABLE renamed TO {}", table));
}

// Everybody's day does: there the database has to choose between index and table.
TEST_F(Plans, do_not_hang_on_statistics_of_small_tables) {
  if (place_.kind != Place::Kind::mysql) GTEST_SKIP() << "MariaDB alone keeps them that long";
  Session session(place_);
  make_look_small(session, "jobs");
  make_look_small(session, "steps");
  std::vector<std::uint64_t> numbers;
  for (const acct::Job& job : Reader(session).jobs(day())) numbers.push_back(job.db_index);
  expect_indexed("a day's steps", [&](Reader& reader) { EXPECT_EQ(reader.steps_of(numbers).size(), numbers.size()); });
  ask_as_sacct();
  ask_as_reports();
  ask_for_usage();
  change_jobs_and_steps();
  session.query("ANALYZE TABLE jobs, steps");
}

}  // namespace
}  // namespace flurm::store
