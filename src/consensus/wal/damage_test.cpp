// wal/damage_test.cpp — the rest of an interrupted write is cut; everything else that does not check is named and
// refused.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "wal/history.hpp"
#include "wal/log.hpp"
#include "wal/testing/samples.hpp"
#include "wal/testing/simulated_disk.hpp"

namespace flurm::wal {
namespace {

using testing::entries;
using testing::listing;
using testing::SimulatedDisk;

const Options kOptions{.self = 1, .segment_bytes = 16 << 10, .trailing = 0};
const std::string kFirst = segment_name(1), kSecond = segment_name(2);

/// A segment's bytes with some sectors replaced.
std::string with(std::string bytes, std::uint64_t sector, std::string_view by) {
  return bytes.replace(sector * kSector, by.size(), by);
}
std::string sector_of(const std::string& bytes, std::uint64_t sector) {
  return bytes.substr(sector * kSector, kSector);
}

std::string refusal(SimulatedDisk& disk) {
  const auto opened = Log::open(disk, kOptions);
  return opened ? "opened" : fmt::format("{}: {}", errc_name(opened.error().code), opened.error().text);
}

class DamageTest : public ::testing::Test {
 protected:
  /// Three batches: sector 1, sectors 2 to 6, and sector 7 unless `last` is false.
  void fill(bool last) {
    auto log = Log::open(disk_, kOptions).value();
    ASSERT_TRUE(log->write(entries(1, 1)));
    ASSERT_TRUE(log->write(entries(2, 1, 1, 2200)));
    if (last) {
      ASSERT_TRUE(log->write(entries(3, 1)));
    }
    bytes_ = disk_.bytes(kFirst);
    ASSERT_EQ(bytes_.substr(8 * kSector).find_first_not_of('\0'), std::string::npos);
  }

  SimulatedDisk disk_{1};
  std::string bytes_;
  const std::string zeros_ = std::string(kSector, '\0');
};

TEST_F(DamageTest, EachSectorOfTheLastWriteMayBeMissing) {
  fill(false);
  for (unsigned missing = 0; missing < 32; ++missing) {
    std::string bytes = bytes_;
    for (unsigned i = 0; i < 5; ++i)
      if ((missing >> i & 1) != 0) bytes = with(bytes, 2 + i, zeros_);
    disk_.put(kFirst, bytes);
    auto log = Log::open(disk_, kOptions).value();
    EXPECT_EQ(listing(*log), missing == 0 ? "1 2" : "1");
    EXPECT_EQ(log->opening().cut.has_value(), missing != 0 && missing != 31);
    if (log->opening().cut) {
      EXPECT_EQ(log->opening().cut->file, "disk/" + kFirst);
      EXPECT_EQ(log->opening().cut->offset, 2 * kSector);
    }
    ASSERT_TRUE(log->write(entries(log->last() + 1, 1, 2)));
    log.reset();
    EXPECT_EQ(listing(*Log::open(disk_, kOptions).value()), missing == 0 ? "1 2 3/2" : "1 2/2");
  }
}

TEST_F(DamageTest, EachSectorThatALaterWriteConfirmsMustBeThere) {
  fill(true);
  for (std::uint64_t sector = 1; sector < 7; ++sector) {
    disk_.put(kFirst, with(bytes_, sector, zeros_));
    const std::string told = refusal(disk_);
    EXPECT_TRUE(told.starts_with(fmt::format("corrupt: disk/{}: corrupt at byte {}", kFirst, sector == 1 ? 512 : 1024)))
        << told;
    EXPECT_EQ(disk_.bytes(kFirst), with(bytes_, sector, zeros_)) << "nothing was changed";
  }
}

TEST_F(DamageTest, ChangedByteIsNamedEvenIfOtherSectorsAreMissing) {
  fill(false);
  std::string bytes = with(bytes_, 3, zeros_);
  bytes[4 * kSector + 100] ^= 1;
  disk_.put(kFirst, bytes);
  EXPECT_EQ(refusal(disk_), "corrupt: disk/segment-0000000001: corrupt at byte 2048");
}

TEST_F(DamageTest, DoubledAndReorderedBatchesAreNamed) {
  fill(true);
  disk_.put(kFirst, with(bytes_, 8, sector_of(bytes_, 7)));
  EXPECT_EQ(refusal(disk_), "corrupt: disk/segment-0000000001: corrupt at byte 4096");
  disk_.put(kFirst, with(with(bytes_, 7, sector_of(bytes_, 1)), 1, sector_of(bytes_, 7)));
  EXPECT_EQ(refusal(disk_), "corrupt: disk/segment-0000000001: corrupt at byte 512");
}

TEST_F(DamageTest, BatchOfAnotherPastIsNamed) {
  fill(true);
  // The same member's log, the same places, another second batch: each sector checks, but not the chain.
  SimulatedDisk other(2);
  auto log = Log::open(other, kOptions).value();
  ASSERT_TRUE(log->write(entries(1, 1)));
  ASSERT_TRUE(log->write(entries(2, 1, 7, 2200)));
  disk_.put(kFirst, with(bytes_, 2, other.bytes(kFirst).substr(2 * kSector, 5 * kSector)));
  EXPECT_EQ(refusal(disk_),
            "corrupt: disk/segment-0000000001: corrupt at byte 3584: batch 3 does not follow the previous batch");
}

TEST_F(DamageTest, MissingSegmentsAreNamed) {
  auto log = Log::open(disk_, kOptions).value();
  for (raft::Index index = 1; index <= 12; ++index) ASSERT_TRUE(log->write(entries(index, 1, 1, 4000)));
  const auto segment = [&](std::uint32_t number) { return disk_.bytes(segment_name(number)); };
  const std::string second = segment(2), fourth = segment(4);
  ASSERT_FALSE(fourth.empty());
  log.reset();

  ASSERT_TRUE(disk_.remove(kSecond));
  EXPECT_EQ(refusal(disk_), "corrupt: disk/segment-0000000002 is missing");
  disk_.put(kSecond, second);
  const std::string first = segment(1);
  ASSERT_TRUE(disk_.remove(kFirst));
  EXPECT_EQ(refusal(disk_), "corrupt: disk: entries 1 to 3 are missing");
  disk_.put(kFirst, first);

  log = Log::open(disk_, kOptions).value();
  ASSERT_TRUE(testing::store(*log, 11, 1));
  log.reset();
  ASSERT_TRUE(disk_.remove(segment_name(4)));
  EXPECT_TRUE(refusal(disk_).ends_with("when snapshot-00000000000000000011 was stored: segments are missing"))
      << refusal(disk_);
  for (std::uint32_t number = 1; number < 4; ++number) ASSERT_TRUE(disk_.remove(segment_name(number)));
  EXPECT_EQ(refusal(disk_), "corrupt: disk: snapshot-00000000000000000011 exists, but all segments are missing");
}

TEST_F(DamageTest, SnapshotIsCheckedPieceByPiece) {
  auto log = Log::open(disk_, kOptions).value();
  ASSERT_TRUE(testing::store(*log, 5, 1, std::string(200'000, 'x')));
  disk_.flip(snapshot_name(5), std::uint64_t{100'000} * 8);
  auto snapshot = log->open_snapshot().value();
  EXPECT_EQ(snapshot->read(0, 60'000)->size(), 60'000u);
  const auto damaged = snapshot->read(60'000, 60'000);
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().code, Errc::corrupt);
  EXPECT_EQ(damaged.error().text, "disk/snapshot-00000000000000000005: corrupt at byte 65612");
  EXPECT_EQ(snapshot->read(150'000, 60'000)->size(), 50'000u);
  log.reset();
  disk_.put(snapshot_name(5), disk_.bytes(snapshot_name(5)).substr(0, 150'000));
  EXPECT_EQ(refusal(disk_), "corrupt: disk/snapshot-00000000000000000005: the file has 150000 bytes, expected 200088");
}

TEST_F(DamageTest, HistoryStopsAtAWriteUnderWayAndNamesDamage) {
  fill(true);
  disk_.put(kFirst, with(bytes_, 7, zeros_));
  EXPECT_EQ(listing(*History::open(disk_).value()), "1 2");
  disk_.put(kFirst, with(with(bytes_, 7, zeros_), 4, zeros_));
  EXPECT_EQ(listing(*History::open(disk_).value()), "1");
  disk_.put(kFirst, with(bytes_, 4, zeros_));
  const auto damaged = History::open(disk_);
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().code, Errc::corrupt);
}

}  // namespace
}  // namespace flurm::wal
