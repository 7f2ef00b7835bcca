// wal/libraft_faults_test.cpp — what has gone wrong with the disk part of another log, and must not happen here: a test
// for each situation.
#include <gtest/gtest.h>

#include <string>

#include "wal/log.hpp"
#include "wal/testing/samples.hpp"
#include "wal/testing/simulated_disk.hpp"

namespace flurm::wal {
namespace {

using testing::entries;
using testing::listing;
using testing::SimulatedDisk;

const Options kSmall{.self = 1, .segment_bytes = 16 << 10, .trailing = 5};

TEST(LibraftFaultsTest, EntriesCutDuringASnapshotStayAway) {
  SimulatedDisk disk(1);
  auto log = Log::open(disk, kSmall).value();
  ASSERT_TRUE(log->write(entries(1, 10)));
  auto snapshot = log->begin_snapshot({.index = 4, .term = 1}).value();
  ASSERT_TRUE(snapshot->add("half"));
  ASSERT_TRUE(log->write(entries(6, 3, 2)));  // 6 to 10 of term 1 are cut off
  ASSERT_TRUE(snapshot->add(" and half"));
  ASSERT_TRUE(log->store_snapshot(std::move(snapshot)));
  ASSERT_TRUE(log->write(entries(9, 1, 2)));
  log.reset();
  disk.power_cut();
  log = Log::open(disk, kSmall).value();
  EXPECT_EQ(listing(*log), "1 2 3 4 5 6/2 7/2 8/2 9/2");
  EXPECT_EQ(testing::state(*log), "half and half");
}

TEST(LibraftFaultsTest, SnapshotThatDoesNotFitIsNotStored) {
  SimulatedDisk disk(1);
  auto log = Log::open(disk, kSmall).value();
  ASSERT_TRUE(log->write(entries(1, 10)));
  ASSERT_TRUE(testing::store(*log, 3, 1, "old"));
  ASSERT_TRUE(testing::tend_all(*log));
  const std::uint64_t used = disk.used();
  disk.set_capacity(used + 100'000);
  const auto stored = testing::store(*log, 8, 1, std::string(300'000, 'x'));
  ASSERT_FALSE(stored);
  EXPECT_EQ(stored.error().code, Errc::io);
  EXPECT_EQ(disk.used(), used) << "what was written of it is gone";
  EXPECT_EQ(log->snapshot()->index, 3u);
  EXPECT_TRUE(log->write(entries(11, 1))) << "the log itself goes on";
  log.reset();
  disk.power_cut();
  log = Log::open(disk, kSmall).value();
  EXPECT_EQ(testing::state(*log), "old");
  EXPECT_EQ(log->last(), 11u);
}

TEST(LibraftFaultsTest, NothingIsConfirmedAfterAFailedWrite) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    SimulatedDisk disk(seed);
    auto log = Log::open(disk, kSmall).value();
    ASSERT_TRUE(log->write(entries(1, 2)));
    disk.plan(SimulatedDisk::Fault::error, seed % 2);  // the write, or its sync
    const auto failed = log->write(entries(3, 1, 1, 2000));
    ASSERT_FALSE(failed);
    EXPECT_EQ(failed.error().code, Errc::io);
    const auto next = log->write(entries(3, 1));
    ASSERT_FALSE(next) << "the disk works again, but what stands on it is not known";
    EXPECT_NE(next.error().text.find(log->broken()), std::string::npos) << "the reason is told";
    EXPECT_FALSE(log->tend());
    log.reset();
    disk.restart();
    log = Log::open(disk, kSmall).value();
    ASSERT_GE(log->last(), 2u);
    // Whatever is taken for stored from here on is on the disk, although a sync has failed.
    const std::string found = listing(*log);
    log.reset();
    disk.power_cut();
    log = Log::open(disk, kSmall).value();
    EXPECT_EQ(listing(*log), found);
    EXPECT_TRUE(log->write(entries(log->last() + 1, 1)));
  }
}

TEST(LibraftFaultsTest, KilledWhileASnapshotIsInstalled) {
  bool has_been_old = false, has_been_new = false;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SimulatedDisk disk(seed);
    auto log = Log::open(disk, kSmall).value();
    ASSERT_TRUE(log->write(entries(1, 10)));
    ASSERT_TRUE(testing::store(*log, 3, 1, "old"));
    disk.plan(SimulatedDisk::Fault::crash, seed % 15);
    (void)(testing::store(*log, 50, 2, "new") && log->write(entries(51, 1, 2)) && testing::tend_all(*log));
    log.reset();
    if (seed % 3 == 0)
      disk.restart();
    else
      disk.power_cut();
    auto opened = Log::open(disk, kSmall);
    ASSERT_TRUE(opened) << opened.error().text;
    log = std::move(*opened);
    const std::string found = testing::state(*log) + ": " + listing(*log);
    if (found.starts_with("old")) {
      EXPECT_EQ(found, "old: 1 2 3 4 5 6 7 8 9 10");
      has_been_old = true;
    } else {
      EXPECT_TRUE(found == "new: " || found == "new: 51/2") << found;
      EXPECT_EQ(log->first(), 51u);
      EXPECT_EQ(log->term(50), 2u);
      has_been_new = true;
    }
  }
  EXPECT_TRUE(has_been_old && has_been_new);
}

TEST(LibraftFaultsTest, ClosedAfterASnapshotWasInstalledAndBeforeTheNextWrite) {
  SimulatedDisk disk(1);
  auto log = Log::open(disk, kSmall).value();
  for (raft::Index index = 1; index <= 12; ++index) ASSERT_TRUE(log->write(entries(index, 1, 1, 4000)));
  ASSERT_TRUE(testing::store(*log, 6, 2, "the leader's"));
  EXPECT_EQ(log->first(), 7u) << "entry 6 was another one, so nothing after it counts";
  EXPECT_EQ(log->last(), 6u);
  // The log on disk still begins with entry 1, and only the snapshot says that it is void.
  ASSERT_TRUE(testing::tend_all(*log));
  for (int times = 0; times < 2; ++times) {
    log.reset();
    disk.power_cut();
    auto opened = Log::open(disk, kSmall);
    ASSERT_TRUE(opened) << opened.error().text;
    log = std::move(*opened);
    EXPECT_EQ(log->first(), 7u);
    EXPECT_EQ(log->last(), 6u);
  }
  ASSERT_TRUE(log->write({.vote = raft::Vote{3, 1}}));
  ASSERT_TRUE(testing::tend_all(*log));
  log.reset();
  disk.power_cut();
  log = Log::open(disk, kSmall).value();
  EXPECT_EQ(log->vote(), (raft::Vote{3, 1}));
  EXPECT_EQ(log->first(), 7u);
  EXPECT_EQ(log->last(), 6u);
  ASSERT_TRUE(log->write(entries(7, 1, 2)));
  EXPECT_EQ(listing(*log), "7/2");
  EXPECT_TRUE(disk.bytes(segment_name(1)).empty()) << "now the old segments are gone";
}

TEST(LibraftFaultsTest, CutThatReachesIntoAnEarlierSegment) {
  SimulatedDisk disk(1);
  auto log = Log::open(disk, kSmall).value();
  for (raft::Index index = 1; index <= 12; ++index) ASSERT_TRUE(log->write(entries(index, 1, 1, 4000)));
  ASSERT_GT(disk.list()->size(), 3u) << "there are several segments";
  ASSERT_TRUE(log->write({.cut_after = 2}));
  log.reset();  // at once
  disk.restart();
  log = Log::open(disk, kSmall).value();
  EXPECT_EQ(listing(*log), "1 2");
  ASSERT_TRUE(log->write(entries(3, 1, 2)));
  log.reset();
  disk.power_cut();
  log = Log::open(disk, kSmall).value();
  EXPECT_EQ(listing(*log), "1 2 3/2");
}

TEST(LibraftFaultsTest, SnapshotGivenUpInTheMiddleLeavesNothing) {
  SimulatedDisk disk(1);
  auto log = Log::open(disk, kSmall).value();
  ASSERT_TRUE(log->write(entries(1, 2)));
  const std::uint64_t used = disk.used();
  auto snapshot = log->begin_snapshot({.index = 9, .term = 1}).value();
  ASSERT_TRUE(snapshot->add(std::string(200'000, 'x')));
  snapshot.reset();
  EXPECT_EQ(disk.used(), used);
  EXPECT_EQ(listing(*log), "1 2");
  EXPECT_FALSE(log->snapshot());
}

}  // namespace
}  // namespace flurm::wal
