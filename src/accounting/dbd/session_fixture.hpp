// dbd/session_fixture.hpp — for tests: a session on an empty database, with cluster "c" and a clock that they set.
#pragma once
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/slurm_releases.hpp"
#include "base/testing/seeds.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "dbd/common/periods.hpp"
#include "dbd/session.hpp"
#include "fmt/format.h"
#include "rpc/frames.hpp"
#include "store/scratch_database.hpp"
#include "wire/msg/persist.hpp"

namespace flurm::dbd::test {

using enum wire::MsgType;
using Names = std::vector<std::string>;

inline constexpr std::int64_t kHour = 3600, kDay = 24 * kHour;

/// One member of each record, separated by spaces.
template <class Record, class Member>
std::string column(const std::vector<Record>& records, Member Record::* member) {
  std::string out;
  for (const Record& each : records) out += fmt::format("{}{}", out.empty() ? "" : " ", each.*member);
  return out;
}

class SessionFixture : public testing::Test {
 protected:
  SessionFixture() {
    connect("c");
    ok(DBD_REGISTER_CTLD, wire::DbdRegisterCtld{.port = 1});
    send(DBD_CLUSTER_TRES, wire::DbdClusterTres{.cluster_nodes = "n[1-2]", .event_time = start, .tres_str = "1=8"});
  }

  /// As a controller, whose changes need no commit.
  void connect(const std::string& cluster, std::uint16_t version = wire::v26_05) {
    session.emplace(common, Actor{.name = "root", .super = true, .version = version}, cluster, version, "localhost", 1);
  }
  template <class M>
  std::string frame(wire::MsgType type, const M& message) const {
    return rpc::bare_frame(type, codec::pack(message, session->version())).substr(4);
  }
  template <class M>
  Session::Answer send(wire::MsgType type, const M& message) {
    return session->answer(rpc::open_bare_frame(frame(type, message), session->version()).value());
  }
  template <class Response, class M>
  Response ask(wire::MsgType type, const M& message) {
    return codec::unpack<Response>(send(type, message).body, session->version()).value();
  }
  template <class M>
  bool accepts(wire::MsgType type, const M& message) {
    const Session::Answer answer = send(type, message);
    return answer.type != PERSIST_RC || codec::unpack<wire::PersistRc>(answer.body, session->version())->rc == 0;
  }
  template <class M>
  void ok(wire::MsgType type, const M& message) {
    EXPECT_TRUE(accepts(type, message)) << wire::msg_type_name(type);
  }
  template <class List>
  void add(wire::MsgType type, const typename decltype(List::list)::value_type& record) {
    List message;
    message.list.push_back(record);
    ok(type, message);
  }

  /// Account "lab" with user "ann". Returns the ID of the user's association.
  std::uint32_t add_ann() {
    add<wire::AccountList>(DBD_ADD_ACCOUNTS,
                           {.assoc_list = {{.acct = "lab", .cluster = "c", .max_jobs = 7}}, .name = "lab"});
    ok(DBD_ADD_USERS_COND,
       wire::AddUsersCond{{.acct_list = {"lab"}, .user_list = {"ann"}, .wckey_list = {"red", "blue"}},
                          {.default_wckey = "red"}});
    return assocs({.user_list = Names{"ann"}}).at(0).id;
  }
  std::vector<wire::AssocRec> assocs(const wire::AssocCond& cond) {
    return ask<wire::AssocList>(DBD_GET_ASSOCS, cond).list;
  }

  wire::DbdJobStart running(std::uint32_t id) const {
    return {.eligible_time = start,
            .job_id = id,
            .job_state = acct::job_running,
            .qos_id = 1,
            .start_time = start,
            .submit_time = start,
            .tres_alloc_str = "1=1"};
  }
  void run_until(const wire::DbdJobStart& job, TimeS end) {
    ok(DBD_JOB_START, job);
    ok(DBD_JOB_COMPLETE,
       wire::DbdJobComplete{
           .end_time = end, .job_id = job.job_id, .job_state = acct::job_complete, .submit_time = job.submit_time});
  }
  /// Of all times.
  std::vector<wire::JobRec> jobs(wire::JobCond cond = {}) {
    cond.flags |= wire::JobCond::no_default_period | wire::JobCond::no_truncation;
    if (cond.db_flags == 0) cond.db_flags = 1;  // SLURMDB_JOB_FLAG_NOTSET
    return ask<wire::JobList>(DBD_GET_JOBS_COND, cond).list;
  }
  std::string job_ids(const wire::JobCond& cond = {}) { return column(jobs(cond), &wire::JobRec::jobid); }

  const TimeS start = begin_of(acct::Period::day, TimeS{1'750'000'000});
  TimeS now = start + 5 * kHour;
  store::test::ScratchDatabase database;
  std::unique_ptr<store::Store> storage = store::Store::open(database.place()).value();
  std::unique_ptr<Ledger> ledger = Ledger::open(*storage, now, {}, [](const auto&, const auto&) {}).value();
  Statistics statistics{now};
  Rollup rollup{*storage, *ledger, statistics, true};
  Settings settings{{.conf = {.track_wckey = true}, .purge = PurgeRules::of({}).value()}};
  std::string conf_file;
  Common common{.store = *storage,
                .ledger = *ledger,
                .statistics = statistics,
                .rollup = rollup,
                .settings = settings,
                .conf_file = conf_file,
                .boot_time = now,
                .slurm_uid = 0,
                .now = [this] { return now; }};
  std::optional<Session> session;
};

/// Calls `Fixture::run(seed)` for FLURM_SEEDS seeds from FLURM_SEED on, until one fails. A hundred share a database.
template <class Fixture>
void run_seeds(std::uint64_t default_count) {
  struct Instance : Fixture {
    void TestBody() override {}
  };
  const std::uint64_t first = number_in("FLURM_SEED", 1), count = count_of_seeds(default_count);
  std::unique_ptr<Instance> fixture;
  for (std::uint64_t done = 0; done < count && !testing::Test::HasFailure(); ++done) {
    SCOPED_TRACE(fmt::format("FLURM_SEED={} FLURM_SEEDS=1", first + done));
    if (done % 100 == 0) fixture = std::make_unique<Instance>();
    fixture->run(first + done);
  }
}

}  // namespace flurm::dbd::test
