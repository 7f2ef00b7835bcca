// store/select_list_test.cpp — a record is read as it was written, whatever its texts hold.
// tests/e2e/accounting/test_query_plans.py runs it on MariaDB, which gives a row as one text.
#include "store/select_list.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include "acct/job.hpp"
#include "gtest/gtest.h"
#include "store/columns.hpp"
#include "store/migrations.hpp"
#include "store/scratch_database.hpp"
#include "store/session.hpp"
#include "store/store.hpp"

namespace flurm::store {
namespace {

/// Jobs with the numbers 1, 2, … and these names, in place of all others.
std::vector<acct::Job> write_jobs(const Place& place, const std::vector<std::string>& names) {
  Session session(place);
  migrate(session);
  session.execute("DELETE FROM jobs");
  std::vector<acct::Job> jobs;
  for (const std::string& name : names) {
    acct::Job& job = jobs.emplace_back();
    job.cluster = "c";
    job.db_index = job.job_id = static_cast<std::uint32_t>(jobs.size());
    job.name = name;
    job.exit_code = -1;
    insert(session, "jobs", job);
  }
  return jobs;
}

void expect_jobs(const Place& place, const std::vector<acct::Job>& written, int questions) {
  JobFilter by_number;  // this one is a union
  for (const acct::Job& job : written) by_number.job_ids.push_back(job.job_id);
  for (const JobFilter& filter : {JobFilter{}, by_number}) {
    Session session(place);
    int asked = 0;
    session.watch([&](const auto&...) { ++asked; });
    EXPECT_EQ(Reader(session).jobs(filter), written);
    EXPECT_EQ(asked, place.kind == Place::Kind::mysql ? questions : 1);
  }
}

TEST(WholeRows, are_split_only_where_each_value_is_there_and_of_its_kind) {
  const auto split = [](const std::string& joined) {
    JoinedFields fields(joined);
    const Row row{fields.whole(), std::string(fields.text()), fields.real()};
    return fields.were_told_apart() ? row : Row();
  };
  EXPECT_EQ(split("-7\037a b\0370.25"), (Row{-7, "a b", 0.25}));
  EXPECT_EQ(split("1\037\0371e20"), (Row{1, "", 1e20}));
  for (const char* wrong : {"", "1\037a", "1\037a\0372\037", "1\037a\0372\0373", "1x\037a\0372"})
    EXPECT_EQ(split(wrong), Row()) << wrong;
}

TEST(WholeRows, with_usual_texts_are_asked_for_once) {
  const test::ScratchDatabase database;
  expect_jobs(database.place(), write_jobs(database.place(), {"", " a\tb\n", "'?\\", "größe 😀"}), 1);
}

TEST(WholeRows, may_hold_what_stands_between_their_values) {
  const test::ScratchDatabase database;
  expect_jobs(database.place(), write_jobs(database.place(), {"before", "a\0377\037", "after"}), 2);
}

TEST(WholeRows, may_be_longer_than_what_the_server_takes_by_now) {
  const test::ScratchDatabase database;
  if (database.place().kind != Place::Kind::mysql) GTEST_SKIP() << "MariaDB alone has such a limit";
  const auto jobs = write_jobs(database.place(), {"short", std::string(100'000, 'x')});
  Session session(database.place());
  session.execute("SET GLOBAL max_allowed_packet = 65536");
  expect_jobs(database.place(), jobs, 2);
  session.execute("SET GLOBAL max_allowed_packet = DEFAULT");
}

}  // namespace
}  // namespace flurm::store
