// What a session does when connections overlap, or the clock was wrong.
#include "dbd/session_fixture.hpp"
#include "wire/accounting_status.hpp"
#include "wire/database_identity.hpp"

namespace flurm::dbd::test {
namespace {

class Outage : public SessionFixture {
 protected:
  acct::Cluster cluster() const { return *ledger->books()->clusters.find("c"); }
  std::uint64_t allocated_s(TimeS hour) {
    std::uint64_t seconds = 0;
    EXPECT_TRUE(storage->read([&](store::Reader& reader) {
      for (const store::ClusterUsage& row : reader.usage().of_cluster("c", acct::Period::hour, hour, hour + kHour))
        if (row.tres == 1 && row.start == hour) seconds = row.use.alloc;
    }));
    return seconds;
  }
};

TEST_F(Outage, TheEndOfAnOldConnectionKeepsTheNewRegistration) {
  Session old = std::move(*session);
  connect("c");
  ok(DBD_REGISTER_CTLD, wire::DbdRegisterCtld{.port = 1});
  old.end();
  EXPECT_EQ(cluster().control_port, 1U);
  session->end();
  EXPECT_EQ(cluster().control_port, 0U);
}

TEST_F(Outage, LateRecordsOfAFormerLeaderAreDropped) {
  common.status = [](const auto&, const auto&) { return wire::AccountingStatus{}; };
  send(wire::kAccountingStatus, wire::AccountingStatusRequest{});
  Session old = std::move(*session);
  connect("c");
  ok(DBD_REGISTER_CTLD, wire::DbdRegisterCtld{.port = 1});
  run_until(running(1), start + 600);
  session->end();
  const auto late = rpc::open_bare_frame(frame(DBD_JOB_START, running(2)), old.version());
  EXPECT_FALSE(old.answer(late.value()).send);
  EXPECT_EQ(job_ids(), "1");
}

TEST_F(Outage, ADatabaseThatGoesBackUnderTheDaemonTakesNoRecords) {
  const wire::ClusterCond query{.format_list = {fmt::format("{}5", wire::kDatabaseQuery)}};
  const auto batch = [&](std::uint32_t id) { return wire::PackedMessageList{{{{frame(DBD_JOB_START, running(id))}}}}; };
  const auto first = ask<wire::DatabaseIdentity>(DBD_GET_CLUSTERS, query);
  EXPECT_NE(first.identity, 0U);
  ok(DBD_SEND_MULT_MSG, batch(1));
  EXPECT_EQ(ask<wire::DatabaseIdentity>(DBD_GET_CLUSTERS, query).position, 6U);
  ASSERT_TRUE(storage->write([](store::Writer& writer) -> Result<void> {
    writer.set_mark("position:c", 5);
    writer.set_mark("revision", 1);
    return {};
  }));
  EXPECT_FALSE(send(DBD_SEND_MULT_MSG, batch(2)).send);
  EXPECT_EQ(job_ids(), "1");
  EXPECT_FALSE(ledger->refresh());
}

TEST_F(Outage, RollupRecoversFromAClockThatWasAhead) {
  ASSERT_TRUE(rollup.run({}, {}, now + kDay, Rollup::Turn::passes));
  wire::DbdJobStart job = running(1);
  job.submit_time = job.eligible_time = job.start_time = now;
  now = now + 600;
  run_until(job, now);
  ASSERT_TRUE(rollup.run({}, {}, now + kHour, Rollup::Turn::passes));
  EXPECT_EQ(allocated_s(job.start_time), 600U);
}

TEST_F(Outage, AClaimFromTheFutureDoesNotBlockTheRollup) {
  run_until(running(1), start + 600);
  ASSERT_TRUE(storage->write([&](store::Writer& writer) -> Result<void> {
    writer.usage_writer().begin("c", now + kDay, now + kDay + 900);
    return {};
  }));
  ASSERT_TRUE(rollup.run({}, {}, now, Rollup::Turn::passes));
  EXPECT_EQ(allocated_s(start), 600U);
}

}  // namespace
}  // namespace flurm::dbd::test
