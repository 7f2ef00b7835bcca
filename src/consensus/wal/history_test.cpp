// wal/history_test.cpp — reading a log while its owner writes: what happens between two reads must not look like
// damage.
#include "wal/history.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>

#include "wal/log.hpp"
#include "wal/testing/samples.hpp"
#include "wal/testing/simulated_disk.hpp"

namespace flurm::wal {
namespace {

using testing::entries;
using testing::listing;
using testing::SimulatedDisk;

/// Reads a file in two parts, between which something else happens.
class InterruptedFile final : public File {
 public:
  InterruptedFile(std::unique_ptr<File> file, std::uint64_t at, std::function<void()> between)
      : file_(std::move(file)), at_(at), between_(std::move(between)) {}
  Result<std::size_t> read(std::uint64_t offset, char* to, std::size_t size) override {
    const std::size_t first = at_ > offset ? std::min<std::size_t>(size, at_ - offset) : 0;
    FLURM_TRY(const std::size_t before, file_->read(offset, to, first));
    between_();
    FLURM_TRY(const std::size_t after, file_->read(offset + first, to + first, size - first));
    return before + after;
  }
  Result<void> write(std::uint64_t, std::string_view) override { return fail(Errc::io, "a reader does not write"); }
  Result<void> write_synced(std::uint64_t, std::string_view) override { return write(0, {}); }
  Result<void> sync() override { return write(0, {}); }
  Result<std::uint64_t> size() override { return file_->size(); }

 private:
  std::unique_ptr<File> file_;
  std::uint64_t at_;
  std::function<void()> between_;
};

/// The owner's folder as a reader finds it, whose first segment is read in two parts.
class BusyFolder final : public Folder {
 public:
  BusyFolder(Folder& folder, std::uint64_t at, std::function<void()> between)
      : folder_(folder), at_(at), between_(std::move(between)) {}
  const std::string& path() const override { return folder_.path(); }
  Result<std::vector<std::string>> list() override { return folder_.list(); }
  Result<std::unique_ptr<File>> open(const std::string& name, Access access) override {
    FLURM_TRY(auto file, folder_.open(name, access));
    if (name == segment_name(1)) file = std::make_unique<InterruptedFile>(std::move(file), at_, between_);
    return file;
  }
  Result<void> rename(const std::string&, const std::string&) override { return sync(); }
  Result<void> remove(const std::string&) override { return sync(); }
  Result<void> sync() override { return fail(Errc::io, "a reader changes nothing"); }
  Result<std::shared_ptr<void>> lock() override { return fail(Errc::io, "a reader takes no lock"); }

 private:
  Folder& folder_;
  std::uint64_t at_;
  std::function<void()> between_;
};

constexpr Options kOwner{.self = 1, .segment_bytes = 16 << 10, .trailing = 0};

TEST(HistoryTest, WritesBetweenTwoReadsAreNoDamage) {
  SimulatedDisk disk(1);
  const auto log = Log::open(disk, kOwner).value();
  ASSERT_TRUE(
      log->write(entries(1, 1)));  // in sector 1; each time the next is read as zeros, and the one after it is seen
  std::uint64_t confirmed = 1;
  BusyFolder busy(disk, 3 * kSector, [&] {
    ASSERT_TRUE(log->write(entries(++confirmed, 1)));
    ASSERT_TRUE(log->write(entries(++confirmed, 1)));
    ASSERT_TRUE(log->write(entries(++confirmed, 1)));
  });
  const auto history = History::open(busy);
  ASSERT_TRUE(history) << history.error().text;
  EXPECT_GE((*history)->last(), 1u);
  EXPECT_EQ(listing(**history).substr(0, 1), "1");
}

TEST(HistoryTest, SegmentsRemovedMeanwhileAreNoDamage) {
  SimulatedDisk disk(1);
  const auto log = Log::open(disk, kOwner).value();
  for (raft::Index index = 1; index <= 12; ++index) ASSERT_TRUE(log->write(entries(index, 1, 1, 4000)));
  bool done = false;
  BusyFolder busy(disk, 3 * kSector, [&] {
    if (std::exchange(done, true)) return;
    ASSERT_TRUE(testing::store(*log, 11, 1));
    ASSERT_TRUE(testing::tend_all(*log));
  });
  const auto history = History::open(busy);
  ASSERT_TRUE(history) << history.error().text;
  EXPECT_EQ((*history)->last(), 12u);
  EXPECT_EQ((*history)->snapshot()->id().index, 11u);
}

TEST(HistoryTest, NoLogIsSaidSo) {
  SimulatedDisk disk(1);
  EXPECT_EQ(History::open(disk).error().text, "disk: no Raft log found");
}

}  // namespace
}  // namespace flurm::wal
