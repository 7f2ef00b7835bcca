// wal/recovery.cpp — opening a log: look at everything first, change something only when all of it checks.
#include <algorithm>
#include <utility>

#include "wal/log.hpp"
#include "wal/replay.hpp"

namespace flurm::wal {
namespace {

constexpr std::size_t kSegmentBytesMin = 16 << 10, kSegmentBytesMax = 1 << 30;
constexpr std::size_t kWipedAtOnce = 1 << 20;

}  // namespace

Result<std::unique_ptr<Log>> Log::open(Folder& folder, const Options& options) {
  if (options.self == 0) return fail(Errc::einval, "{}: cannot open a log without a member ID", folder.path());
  if (options.segment_bytes < kSegmentBytesMin || options.segment_bytes > kSegmentBytesMax ||
      options.segment_bytes % kSector != 0)
    return fail(Errc::einval, "{}: invalid segment size {}; allowed: {} to {} bytes, in multiples of {}", folder.path(),
                options.segment_bytes, kSegmentBytesMin, kSegmentBytesMax, kSector);
  std::unique_ptr<Log> log(new Log(folder, options));
  if (options.locks) {
    FLURM_TRY(log->lock_, folder.lock());
  }
  FLURM_TRY_VOID(log->recover());
  return log;
}

Result<void> Log::recover() {
  FLURM_TRY(const std::unique_ptr<SnapshotReader> snapshot, newest_snapshot(folder_, &old_snapshots_));
  contents_ = Contents(options_.memory_bytes);
  FLURM_TRY(const Scan scan, replay(folder_, contents_));
  for (const raft::MemberId member : {scan.member, snapshot ? snapshot->member() : 0})
    if (member != 0 && member != options_.self)
      return fail(Errc::einval, "{}: the log belongs to member {}, but this controller is member {}", folder_.path(),
                  member, options_.self);
  FLURM_TRY_VOID(check_together(folder_, scan, contents_, snapshot.get()));
  if (snapshot) snapshot_ = snapshot->id();
  opening_.is_new = scan.batch == 0 && !snapshot;
  opening_.cut = scan.cut;
  batch_ = scan.batch;
  chain_ = scan.chain;

  FLURM_TRY_VOID(make_sure(scan));
  if (scan.segments.empty()) {
    next_segment_.begin(1, options_.segment_bytes, options_.self);
    return use_next_segment();
  }
  oldest_segment_ = scan.segments.front();
  segment_ = scan.last.segment;
  next_sector_ = scan.last.sector + scan.last.sectors;
  FLURM_TRY(file_, folder_.open(segment_name(segment_), Access::change));
  FLURM_TRY(const std::uint64_t size, file_->size());
  sectors_ = size / kSector;
  if (scan.segments.back() > segment_)
    next_segment_.found(segment_ + 1);
  else
    next_segment_.begin(segment_ + 1, options_.segment_bytes, options_.self);
  follow_snapshot();
  return {};
}

/// What has been read may be in memory only: the process was killed before it was synced, or the sync failed. So what
/// is taken for stored from now on is written again. That concerns the last write alone, as each waits for the one
/// before.
Result<void> Log::make_sure(const Scan& scan) {
  FLURM_TRY(const std::vector<std::string> names, folder_.list());
  for (const std::string& name : names)
    if (name.starts_with(kTemporary)) FLURM_TRY_VOID(folder_.remove(name));
  FLURM_TRY_VOID(folder_.sync());

  for (const BatchPlace& place : scan.wipe) {
    FLURM_TRY(const std::unique_ptr<File> file, folder_.open(segment_name(place.segment), Access::change));
    const std::string zeros(std::min<std::uint64_t>(place.sectors * kSector, kWipedAtOnce), '\0');
    const std::uint64_t end = (place.sector + place.sectors) * kSector;
    for (std::uint64_t at = place.sector * kSector; at < end; at += zeros.size())
      FLURM_TRY_VOID(file->write(at, std::string_view(zeros).substr(0, end - at)));
    FLURM_TRY_VOID(file->sync());
  }
  if (scan.last.sectors == 0) return {};
  FLURM_TRY(const std::unique_ptr<File> file, folder_.open(segment_name(scan.last.segment), Access::change));
  std::string bytes(scan.last.sectors * kSector, '\0');
  const std::uint64_t offset = scan.last.sector * kSector;
  FLURM_TRY(const std::size_t have, file->read(offset, bytes.data(), bytes.size()));
  if (have < bytes.size())
    return fail(Errc::io, "{}: the segment was truncated while it was being read", scan.last.segment);
  return file->write_synced(offset, bytes);
}

}  // namespace flurm::wal
