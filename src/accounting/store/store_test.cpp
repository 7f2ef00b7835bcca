// store/store_test.cpp — what was written is read again; who comes second is told; what fails leaves nothing.
#include "store/store.hpp"

#include <algorithm>
#include <filesystem>

#include "acct/edit.hpp"
#include "gtest/gtest.h"
#include "store/columns.hpp"
#include "store/migrations.hpp"
#include "store/numbers.hpp"
#include "store/text.hpp"

namespace flurm::store {
namespace {

constexpr TimeS kNow{1000};

class Database : public ::testing::Test {
 protected:
  void SetUp() override {
    char folder[] = "/tmp/flurm-store-XXXXXX";
    ASSERT_TRUE(mkdtemp(folder));
    folder_ = folder;
    store_ = open();
  }
  void TearDown() override {
    store_.reset();
    std::filesystem::remove_all(folder_);
  }
  Place place() const {
    Place file;
    file.path = folder_ + "/a.sqlite";
    return file;
  }
  std::unique_ptr<Store> open() {
    auto opened = Store::open(place());
    EXPECT_TRUE(opened) << opened.error().text;
    return opened ? std::move(*opened) : nullptr;
  }
  Loaded load(Store& store) {
    auto loaded = store.load(acct::founding_books(kNow));
    EXPECT_TRUE(loaded) << loaded.error().text;
    return std::move(*loaded);
  }
  acct::Job add(std::uint32_t id, TimeS submit, TimeS end) {
    acct::Job job;
    job.cluster = "c";
    job.job_id = id;
    job.submit = submit;
    job.end = end;
    EXPECT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
      writer.add(job);
      return {};
    }));
    return job;
  }
  std::vector<acct::Job> find(const JobFilter& filter) {
    std::vector<acct::Job> jobs;
    EXPECT_TRUE(store_->read([&](Reader& reader) { jobs = reader.jobs(filter); }));
    return jobs;
  }
  std::vector<OldKey> old_jobs(const std::string& cluster) {
    std::vector<OldKey> keys;
    EXPECT_TRUE(store_->read([&](Reader& reader) { keys = reader.old_keys(OldRecords::jobs, cluster, kNow); }));
    return keys;
  }

  std::string folder_;
  std::unique_ptr<Store> store_;
};

TEST_F(Database, books_come_back_as_they_were) {
  const Loaded first = load(*store_);
  acct::Books books = *first.books;
  acct::Cluster cluster;
  cluster.name = "c'\"";
  cluster.tres = {{1, 8}};
  acct::add_cluster(books, cluster, {}, kNow);
  acct::Qos qos;
  qos.id = books.next_qos_id++;
  qos.name = "high";
  qos.preempt = {1};
  qos.usage_factor = 0.5;
  qos.max_tres_pu = {{1, 1ull << 60}};
  books.qos.set(qos.id, qos);
  acct::Account account;
  account.name = "a";
  account.coordinators = {"x", "y"};
  books.accounts.set("a", account);
  auto saved = store_->save(*first.books, books, {}, first.revision);
  ASSERT_TRUE(saved) << saved.error().text;

  store_ = open();
  const Loaded again = load(*store_);
  EXPECT_EQ(again.revision, *saved);
  EXPECT_EQ(*again.books->clusters.find("c'\""), *books.clusters.find("c'\""));
  EXPECT_EQ(*again.books->qos.find(qos.id), qos);
  EXPECT_EQ(*again.books->accounts.find("a"), account);
  ASSERT_EQ(again.books->assocs().size(), books.assocs().size());
  for (const auto& [id, assoc] : books.assocs().rows()) EXPECT_EQ(*again.books->assocs().find(id), *assoc);
  EXPECT_EQ(again.books->next_qos_id, books.next_qos_id);
}

TEST(Text, is_what_every_database_takes) {
  EXPECT_EQ(as_utf8("plain"), "plain");
  EXPECT_EQ(as_utf8("caf\xe9 f\xfcr 2"), "caf\ufffd f\ufffdr 2") << "Latin-1";
  EXPECT_EQ(as_utf8("für 2 € 😀"), "für 2 € 😀");
  EXPECT_EQ(as_utf8(std::string_view("a\0b", 3)), "ab");
  EXPECT_EQ(as_utf8("\xc3"), "\ufffd") << "a character that was cut in two";
  EXPECT_EQ(as_utf8("\xed\xa0\x80"), "\ufffd") << "half of a pair of UTF-16";
  EXPECT_EQ(as_utf8("\xc0\xaf\xf5"), "\ufffd\ufffd") << "never in UTF-8";
  EXPECT_EQ(as_utf8("für", 2), "fü") << "characters, not bytes";
  EXPECT_EQ(as_utf8("f\xfcr", 2), "f\ufffd");
  EXPECT_EQ(as_utf8("plain", 2), "pl");
}

/// What a controller reports comes from users, and is sent again until it is taken.
TEST_F(Database, any_name_of_a_job_step_or_node_is_taken) {
  const std::string longer(kNameChars + 10, 'x'), most(kNameChars, 'x');
  acct::Job job;
  job.cluster = "c";
  job.job_id = 7;
  job.name = "caf\xe9";
  job.account = longer;
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    writer.add(job);
    acct::Step step;
    step.db_index = job.db_index;
    step.name = longer;
    writer.put(step);
    writer.add_text(1, "hash", "#!/bin/sh\n# caf\xe9\n");
    acct::Event event{.cluster = "c", .node = longer, .start = kNow};
    writer.put(event);
    writer.put(event);
    return {};
  }));
  ASSERT_TRUE(store_->read([&](Reader& reader) {
    EXPECT_EQ(reader.job(job.db_index)->name, "caf\uFFFD");
    EXPECT_EQ(reader.job(job.db_index)->account, most);
    EXPECT_EQ(reader.steps(job.db_index).at(0).name, most);
    EXPECT_EQ(reader.text(1, "hash"), "#!/bin/sh\n# caf\uFFFD\n");
  }));
}

TEST_F(Database, who_comes_second_is_told_and_changes_nothing) {
  const Loaded first = load(*store_);
  const std::unique_ptr<Store> other = open();
  const Loaded second = load(*other);
  acct::Books ours = *first.books, theirs = *second.books;
  acct::User user;
  user.name = "ours";
  ours.users.set("ours", user);
  user.name = "theirs";
  theirs.users.set("theirs", user);
  ASSERT_TRUE(store_->save(*first.books, ours, {}, first.revision));
  auto late = other->save(*second.books, theirs, {}, second.revision);
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Errc::outdated);
  const Loaded now = load(*other);
  EXPECT_TRUE(now.books->users.find("ours"));
  EXPECT_FALSE(now.books->users.find("theirs"));
}

TEST_F(Database, the_log_numbers_its_lines) {
  const Loaded first = load(*store_);
  const acct::Transaction line{0, kNow, 1404, "root", "id_assoc=1", "acct='a'", "c"};
  ASSERT_TRUE(store_->save(*first.books, *first.books, std::vector{line, line}, first.revision));
  std::vector<acct::Transaction> log;
  ASSERT_TRUE(store_->read([&](Reader& reader) { log = reader.transactions({}, {}); }));
  ASSERT_EQ(log.size(), 2u);
  EXPECT_EQ(log[1].id, 2u);
  EXPECT_EQ(log[1].actor, "root");
}

TEST_F(Database, jobs_are_found_by_number_and_time) {
  load(*store_);
  add(1, {100}, {200});
  add(2, {150}, {});
  add(1, {300}, {400});
  EXPECT_EQ(find({}).size(), 3u);
  JobFilter filter;
  filter.job_ids = {1};
  const auto runs = find(filter);
  ASSERT_EQ(runs.size(), 2u);
  EXPECT_LT(runs[0].submit, runs[1].submit);
  filter = {};
  filter.period_start = {250};
  EXPECT_EQ(find(filter).size(), 2u);
  filter.period_end = {260};
  ASSERT_EQ(find(filter).size(), 1u);
  EXPECT_EQ(find(filter)[0].job_id, 2u);
}

TEST_F(Database, jobs_are_filtered_by_a_part_of_the_name) {
  load(*store_);
  ASSERT_TRUE(store_->write([](Writer& writer) -> Result<void> {
    for (const char* name : {"other", "Run_7", "50%done", "a\\b", "Zwölf's"}) {
      acct::Job job;
      job.cluster = "c";
      job.name = name;
      writer.add(job);
    }
    return {};
  }));
  for (const auto& [part, name] : {std::pair{"rUN_", "Run_7"}, {"0%d", "50%done"}, {"a\\", "a\\b"}, {"ölf'", "Zwölf's"}}) {
    JobFilter filter;
    filter.hints.name_part = part;
    ASSERT_EQ(find(filter).size(), 1U) << part;
    EXPECT_EQ(find(filter)[0].name, name);
  }
}

TEST_F(Database, unfinished_jobs_can_be_skipped) {
  load(*store_);
  add(1, {100}, {200});
  add(2, {150}, {});
  JobFilter filter;
  filter.hints.ended_only = true;
  ASSERT_EQ(find(filter).size(), 1U);
  EXPECT_EQ(find(filter)[0].job_id, 1U);
}

TEST_F(Database, a_task_is_read_without_the_rest_of_its_array) {
  load(*store_);
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    for (std::uint32_t task = 0; task < 3; ++task) {
      acct::Job job;
      job.cluster = "c";
      job.job_id = 10 + task;
      job.array_job_id = 10;
      job.array_task_id = task;
      writer.add(job);
    }
    return {};
  }));
  JobFilter filter;
  filter.job_ids = {10};
  EXPECT_EQ(find(filter).size(), 3u);
  filter.hints.array_tasks = {1};
  ASSERT_EQ(find(filter).size(), 1u);
  EXPECT_EQ(find(filter)[0].job_id, 11u);
}

TEST_F(Database, an_array_is_read_once_however_many_of_its_tasks_are_named) {
  load(*store_);
  Session session(place());
  int asked = 0;
  session.watch([&](const auto&...) { ++asked; });
  JobFilter filter;
  filter.job_ids.assign(1000, 10);
  Reader(session).jobs(filter);
  EXPECT_EQ(asked, 1);
}

TEST_F(Database, lists_of_any_length_find_their_jobs_in_order_with_few_statements) {
  load(*store_);
  constexpr std::uint32_t kCount = 210;
  Session session(place());
  session.begin();
  for (std::uint32_t i = 1; i <= kCount; ++i) {
    acct::Job job;
    job.cluster = "c";
    job.db_index = i;
    job.job_id = i * 58 % (kCount + 1);
    job.name = std::to_string(job.job_id);
    insert(session, "jobs", job);
  }
  session.commit();
  std::set<std::string> statements;
  session.watch([&](const std::string& sql, const Row&) { statements.insert(sql); });
  JobFilter filter;
  std::vector<std::string> wanted;
  for (std::uint32_t id = 1; id <= kCount; ++id) {
    filter.job_ids.push_back(id);
    wanted.push_back(std::to_string(id));
    std::vector<std::string> found;
    for (const acct::Job& job : Reader(session).jobs(filter)) found.push_back(job.name);
    ASSERT_EQ(found, wanted);
  }
  EXPECT_LT(statements.size(), 32u);
}

TEST_F(Database, the_open_event_of_a_node_is_read_without_those_of_others) {
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    for (const char* node : {"", "n1", "n2"}) writer.put(acct::Event{.cluster = "c", .node = node, .start = kNow});
    writer.put(acct::Event{.cluster = "c", .node = "n1", .start = kNow - 9, .end = kNow});
    return {};
  }));
  ASSERT_TRUE(store_->read([&](Reader& reader) {
    EXPECT_EQ(reader.events({.clusters = {"c"}, .open_only = true}).size(), 3u);
    const auto own = reader.events({.clusters = {"c"}, .open_only = true, .nodes = {"n1"}});
    ASSERT_EQ(own.size(), 1u);
    EXPECT_EQ(own[0].node, "n1");
    EXPECT_EQ(own[0].start, kNow);
    EXPECT_EQ(reader.events({.nodes = std::vector<std::string>(300'000, "n1")}).size(), 4u);
  }));
}

TEST_F(Database, the_records_of_a_reservation_are_read_without_those_of_others) {
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    for (const std::uint32_t turn : {3u, 2u, 1u}) {
      acct::Reservation reservation;
      reservation.cluster = "c";
      reservation.id = 7 + turn % 2;
      reservation.start = kNow + turn;
      writer.put(reservation);
    }
    return {};
  }));
  ASSERT_TRUE(store_->read([&](Reader& reader) {
    EXPECT_EQ(reader.reservations({"c"}).size(), 3u);
    const auto own = reader.reservations({"c"}, {8});
    ASSERT_EQ(own.size(), 2u);
    EXPECT_EQ(own[0].start, kNow + 1);
    EXPECT_EQ(own[1].start, kNow + 3);
  }));
}

TEST_F(Database, jobs_of_all_lives_are_found_by_time) {
  load(*store_);
  constexpr std::int64_t kLives[] = {0,     1,      7199,   7200,    7201,    86399,
                                     86400, 604799, 604800, 3023999, 3024000, 40'000'000};
  constexpr std::int64_t kAt = 100'000'000, kSpan = 300'000;
  std::vector<acct::Job> all;
  std::uint32_t id = 0;
  for (const std::int64_t life : kLives)
    for (std::int64_t begin = kAt - 2 * kSpan - life; begin <= kAt + 2 * kSpan; begin += 50'000 + life / 20)
      all.push_back(add(++id, {begin}, {begin + life}));
  for (const std::int64_t begin : {kAt - kSpan, kAt, kAt + 2 * kSpan}) all.push_back(add(++id, {begin}, {}));
  for (const auto& [from, to] : {std::pair{kAt, kAt + kSpan}, std::pair{kAt, std::int64_t{0}}, std::pair{kAt, kAt}}) {
    std::vector<std::uint32_t> expected, found;
    for (const acct::Job& job : all)
      if ((!job.end || job.end.v >= from) && (to == 0 || job.submit.v <= to)) expected.push_back(job.job_id);
    JobFilter filter;
    filter.clusters = {"c"};
    filter.period_start = {from};
    filter.period_end = {to};
    for (const acct::Job& job : find(filter)) found.push_back(job.job_id);
    EXPECT_EQ(found, expected) << from << " " << to;
  }
}

TEST_F(Database, numbers_of_a_users_jobs_are_neighbours) {
  load(*store_);
  const auto of = [&](std::uint32_t uid, std::uint32_t id) {
    acct::Job job;
    job.cluster = "c";
    job.job_id = id;
    job.uid = uid;
    EXPECT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
      writer.add(job);
      return {};
    }));
    return job.db_index;
  };
  const std::uint64_t first = of(1000, 1), other = of(2000, 2), nobody = of(kNoVal32, 3), second = of(1000, 4);
  EXPECT_EQ(second, first + 3);
  EXPECT_GT(other, second);
  EXPECT_LT(nobody, std::uint64_t{1} << 62);
}

TEST_F(Database, what_fails_in_the_middle_leaves_nothing) {
  load(*store_);
  auto failed = store_->write([&](Writer& writer) -> Result<void> {
    acct::Job job;
    job.cluster = "c";
    writer.add(job);
    return fail(Errc::einval, "second thoughts");
  });
  EXPECT_FALSE(failed);
  EXPECT_TRUE(find({}).empty());
}

TEST_F(Database, steps_replace_their_former_selves) {
  load(*store_);
  const acct::Job job = add(1, {100}, {});
  for (std::uint32_t state : {1u, 3u})
    ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
      acct::Step step;
      step.db_index = job.db_index;
      step.step_id = kBatchStep;
      step.state = state;
      step.in_max = "1=5";
      writer.put(step);
      return {};
    }));
  ASSERT_TRUE(store_->read([&](Reader& reader) {
    const auto steps = reader.steps(job.db_index);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].step_id, kBatchStep);
    EXPECT_EQ(steps[0].state, 3u);
  }));
}

TEST_F(Database, steps_come_as_they_began_and_batch_and_extern_first) {
  load(*store_);
  const acct::Job job = add(1, {100}, {});
  using Begun = std::pair<std::int64_t, std::uint32_t>;
  const std::vector<Begun> in_order{{100, kBatchStep}, {100, kExternStep}, {100, 0}, {100, 2}, {101, 1}, {102, kInteractiveStep}};
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    for (const auto& [start, id] : in_order) {
      acct::Step step;
      step.db_index = job.db_index;
      step.step_id = id;
      step.start = TimeS{start};
      writer.put(step);
    }
    return {};
  }));
  std::vector<Begun> found;
  ASSERT_TRUE(store_->read([&](Reader& reader) {
    for (const acct::Step& step : reader.steps(job.db_index)) found.emplace_back(step.start.v, step.step_id);
  }));
  EXPECT_EQ(found, in_order);
}

TEST_F(Database, steps_before_the_expected_ones_are_found_and_replaced) {
  load(*store_);
  const acct::Job job = add(1, {100}, {});
  const auto end_steps = [&](TimeS end, std::initializer_list<std::uint32_t> asked) {
    return store_->write([&](Writer& writer) -> Result<void> {
      writer.expect("c", {1}, {{1, 40}});
      for (const std::uint32_t id : asked) EXPECT_EQ(writer.step(job.db_index, id, 0).has_value(), id < 50) << id;
      for (std::uint32_t id = 0; id < 50; ++id) {
        acct::Step step;
        step.db_index = job.db_index;
        step.step_id = id;
        step.het_comp = 0;
        step.end = end;
        writer.put(step);
      }
      return {};
    });
  };
  ASSERT_TRUE(end_steps({200}, {}));
  ASSERT_TRUE(end_steps({300}, {3, 39, 40, 49, 50}));
  ASSERT_TRUE(store_->read([&](Reader& reader) {
    const std::vector<acct::Step> steps = reader.steps(job.db_index);
    EXPECT_EQ(steps.size(), 50U);
    EXPECT_EQ(std::ranges::count(steps, TimeS{300}, &acct::Step::end), 50);
    EXPECT_EQ(reader.steps_from(job.db_index, 40).size(), 10U);
  }));
}

TEST_F(Database, a_transaction_finds_what_it_put) {
  load(*store_);
  const acct::Job old = add(1, {100}, {});
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    writer.expect("c", {1, 2, 1});
    EXPECT_FALSE(writer.job("c", 2, {100}));
    acct::Job fresh;
    fresh.cluster = "c";
    fresh.job_id = 2;
    fresh.submit = {100};
    writer.add(fresh);
    fresh.state = 1;
    writer.put(fresh);
    EXPECT_EQ(writer.job("c", 2, {100}), fresh);
    acct::Job changed = writer.job("c", 1, {100}).value();
    changed.end = {200};
    writer.put(changed);
    acct::Step step;
    step.db_index = fresh.db_index;
    step.het_comp = 0;
    EXPECT_FALSE(writer.step(fresh.db_index, 0, 0));
    writer.put(step);
    EXPECT_TRUE(writer.step(fresh.db_index, 0, 0));
    EXPECT_EQ(writer.steps(fresh.db_index).size(), 1u);
    JobFilter running;
    running.unfinished_only = true;
    EXPECT_EQ(writer.jobs(running), std::vector{fresh});
    step.end = {300};
    writer.put(step);
    fresh.end = {300};
    writer.put(fresh);
    return {};
  }));
  const std::vector<acct::Job> jobs = find({});
  ASSERT_EQ(jobs.size(), 2u);
  EXPECT_EQ(jobs[0].db_index, old.db_index);
  EXPECT_EQ(jobs[0].end.v, 200);
  EXPECT_EQ(jobs[1].end.v, 300);
  ASSERT_TRUE(store_->read([&](Reader& reader) {
    const auto steps = reader.steps(jobs[1].db_index);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].end.v, 300);
  }));
  EXPECT_GT(add(3, {100}, {}).db_index, jobs[1].db_index) << "a number given out twice";
}

TEST_F(Database, a_schema_that_is_not_known_is_refused) {
  load(*store_);
  store_.reset();
  for (const std::string schema : {"5", "1000"}) {
    Session(place()).execute("UPDATE meta SET value = " + schema + " WHERE name = 'schema'");
    auto opened = Store::open(place());
    ASSERT_FALSE(opened);
    EXPECT_NE(opened.error().text.find("schema " + schema + "; this flurmdbd supports schemas 6 to"),
              std::string::npos);
    EXPECT_EQ(schema_versions(place()).error().text, opened.error().text);
  }
}

TEST_F(Database, a_later_schema_is_made_of_a_database_in_use) {
  const std::uint64_t job = add(1, TimeS{100}, TimeS{200}).db_index;
  std::vector<Migration> later = migrations();
  const int next = later.back().version + 1;
  later.push_back({next,
                   {"ALTER TABLE jobs ADD COLUMN late BIGINT NOT NULL DEFAULT 7",
                    "ALTER TABLE jobs ADD COLUMN twice BIGINT GENERATED ALWAYS AS (late + late) STORED"},
                   [](Session& session) { session.execute("UPDATE jobs SET late = late + 1"); }});
  Session session(place());
  later.push_back({next + 1, {"ALTER TABLE jobs ADD COLUMN later BIGINT", "nonsense"}});
  EXPECT_THROW(migrate(session, later), DatabaseError);
  const auto schema = [&] { return session.number("SELECT value FROM meta WHERE name = 'schema'"); };
  EXPECT_EQ(schema(), next) << "a version is made whole or not at all";
  EXPECT_EQ(session.query("SELECT db_index, twice FROM jobs"), (std::vector<Row>{{static_cast<std::int64_t>(job), 16}}));
  EXPECT_THROW(session.query("SELECT later FROM jobs"), DatabaseError);
  later.pop_back();
  migrate(session, later);
  EXPECT_EQ(schema(), next);
  EXPECT_FALSE(Store::open(place())) << "this release does not know it";
}

TEST_F(Database, jobs_of_a_user_lie_side_by_side) {
  const auto in_order = [](Session& session, const std::string& table) {
    std::vector<std::int64_t> numbers;  // as the rows lie in the file
    for (const Row& row : session.query("SELECT db_index FROM " + table + " NOT INDEXED"))
      numbers.push_back(whole(row[0]));
    EXPECT_EQ(numbers.size(), 20u);
    return std::ranges::is_sorted(numbers);
  };
  Session session(place());
  for (std::uint32_t i = 0; i < 20; ++i) {
    acct::Job job;
    job.cluster = "c";
    job.db_index = job_number(1000 + i % 2, i + 1);
    acct::Step step;
    step.db_index = job.db_index;
    insert(session, "jobs", job);
    insert(session, "steps", step);
  }
  EXPECT_TRUE(in_order(session, "jobs"));
  EXPECT_TRUE(in_order(session, "steps"));
}

TEST_F(Database, gives_the_same_jobs_in_parts_of_any_size) {
  load(*store_);
  for (std::uint32_t i = 0; i < 23; ++i) add(1 + i * 7 % 10, TimeS{100 + i}, TimeS{i % 4 == 0 ? 0 : 200 + i});
  JobFilter by_number;
  by_number.job_ids = {2, 3, 8};
  for (const JobFilter& filter : {JobFilter{}, by_number})
    for (const std::size_t part : {1u, 4u, 22u, 23u})
      ASSERT_TRUE(store_->read([&](Reader& reader) {
        std::vector<acct::Job> all;
        reader.jobs_in_parts(filter, part, [&](std::vector<acct::Job> jobs) {
          EXPECT_LE(jobs.size(), part + 2) << "no job has more than three runs";
          EXPECT_TRUE(all.empty() || all.back().job_id != jobs.front().job_id) << "the runs of a job stay together";
          all.insert(all.end(), jobs.begin(), jobs.end());
          return true;
        });
        EXPECT_EQ(all, reader.jobs(filter)) << part;
        EXPECT_GT(all.size(), 4u);
        int parts = 0;
        reader.jobs_in_parts(filter, part, [&](const std::vector<acct::Job>&) { return ++parts == 0; });
        EXPECT_EQ(parts, 1);
      }));
}

TEST_F(Database, what_is_needed_again_stays_when_old_jobs_go) {
  load(*store_);
  std::vector<acct::Job> jobs;
  for (std::uint32_t id = 1; id <= 3; ++id) jobs.push_back(add(id, TimeS{100}, TimeS{200}));
  EXPECT_TRUE(old_jobs("other").empty());
  const std::vector<OldKey> keys = old_jobs("c");
  EXPECT_EQ(keys.size(), 3u);
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    jobs[0].script_hash = "own";
    jobs[1].script_hash = jobs[2].script_hash = "shared";
    jobs[2].env_hash = "own";  // of another kind
    jobs[2].end = {};          // after its key was found
    for (const acct::Job& job : jobs) writer.put(job);
    for (const char* hash : {"own", "shared", "of no job"}) writer.add_text(1, hash, "#!/bin/sh\n");
    writer.flush();
    writer.archiver().drop_unused_texts(
        writer.archiver().take_out(OldRecords::jobs, "c", keys, TimeS{1000}, nullptr).texts);
    return {};
  }));
  ASSERT_TRUE(store_->read([](Reader& reader) {
    EXPECT_FALSE(reader.text(1, "own"));
    EXPECT_TRUE(reader.text(1, "shared"));
    EXPECT_TRUE(reader.text(1, "of no job")) << "its job's archive may be loaded next";
  }));
  ASSERT_EQ(find({}).size(), 1u);
  EXPECT_EQ(find({})[0].job_id, 3u);
}

TEST_F(Database, what_is_archived_comes_back_as_it_was) {
  load(*store_);
  acct::Job old = add(1, TimeS{100}, TimeS{200});
  old.name = "tab\t, line\n, \\ and 'quote'";
  old.script_hash = "h";
  acct::Step step;
  step.db_index = old.db_index;
  step.name = "batch";
  step.start = TimeS{120};
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    writer.put(old);
    writer.put(step);
    writer.add_text(1, "h", "#!/bin/sh\n");
    return {};
  }));
  add(2, TimeS{100}, {});  // it still runs
  const std::vector<acct::Job> before = find({});
  std::string text;
  TakenOut taken;
  const std::vector<OldKey> keys = old_jobs("c");
  ASSERT_TRUE(store_->write([&](Writer& writer) -> Result<void> {
    taken = writer.archiver().take_out(OldRecords::jobs, "c", keys, TimeS{1000}, &text);
    EXPECT_EQ(writer.archiver().take_out(OldRecords::jobs, "c", keys, TimeS{1000}, nullptr).records, 0u);
    writer.archiver().drop_unused_texts(taken.texts);
    return {};
  }));
  EXPECT_EQ(taken.records, 2u);
  EXPECT_EQ(taken.first, TimeS{100});
  EXPECT_EQ(find({}).size(), 1u);
  ASSERT_TRUE(store_->read([](Reader& reader) { EXPECT_FALSE(reader.text(1, "h")); }));

  const auto put_back = [&](std::string_view what) {
    return store_->write([&](Writer& writer) -> Result<void> {
      auto records = writer.archiver().put_back(what);
      return records ? Result<void>() : fail(records.error());
    });
  };
  for (const std::string_view cut : {"", "flurm-archive 2\n", "flurm-archive 1\ntable meta 1\nname\ntx\n"})
    EXPECT_FALSE(put_back(cut));
  for (std::size_t length = 20; length < text.size(); length += 97) {
    if (text[length - 1] == '\n') continue;
    EXPECT_FALSE(put_back(std::string_view(text).substr(0, length))) << length;
  }
  EXPECT_EQ(find({}).size(), 1u);
  for (int round = 0; round < 2; ++round) {
    const auto done = put_back(text);
    ASSERT_TRUE(done) << done.error().text;
  }
  EXPECT_EQ(find({}), before);
  ASSERT_TRUE(store_->read([&](Reader& reader) {
    EXPECT_EQ(reader.steps(old.db_index), std::vector{step});
    EXPECT_EQ(reader.text(1, "h"), "#!/bin/sh\n");
  }));
}

}  // namespace
}  // namespace flurm::store
