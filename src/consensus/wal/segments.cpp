// wal/segments.cpp — see segments.hpp; the rules are in format.hpp.
#include "wal/segments.hpp"

#include <algorithm>
#include <utility>

namespace flurm::wal {
namespace {

constexpr std::uint64_t kFileBytesMax = std::uint64_t{2} << 30;
constexpr std::size_t kMadeAtOnce = 1 << 20;  // of a new segment, written at once

class Scanner {
 public:
  Scanner(Folder& folder, const VisitBatch& visit, std::uint64_t last_batch)
      : folder_(folder), visit_(visit), last_batch_(last_batch) {}

  bool is_done() const { return scan_.batch >= last_batch_; }

  Result<void> read(std::uint32_t segment) {
    segment_ = segment;
    path_ = folder_.path() + "/" + segment_name(segment);
    FLURM_TRY_VOID(load());
    FLURM_TRY(const raft::MemberId member, check_segment_head(bytes_, path_, segment));
    if (scan_.segments.empty()) {
      scan_.member = member;
      scan_.last = {0, segment, 1, 0};
      FLURM_TRY_VOID(begin());
    } else if (member != scan_.member) {
      return fail(Errc::corrupt, "{}: written by member {}, but earlier segments were written by member {}", path_,
                  member, scan_.member);
    }
    scan_.segments.push_back(segment);
    std::uint64_t sector = 1;
    while (!is_done()) {
      FLURM_TRY(const std::uint64_t sectors, read_batch(sector));
      if (sectors == 0) break;
      scan_.last = {scan_.batch, segment, sector, sectors};
      sector += sectors;
      missing_.clear();
      scan_.cut.reset();
    }
    if (is_done()) return {};
    if (missing_.empty()) missing_ = fmt::format("{}: corrupt at byte {}", path_, sector * kSector);
    return read_rest(sector);
  }

  Scan take() { return std::move(scan_); }

 private:
  Result<void> load() {
    FLURM_TRY(const std::unique_ptr<File> file, folder_.open(segment_name(segment_), Access::read));
    FLURM_TRY(const std::uint64_t size, file->size());
    if (size > kFileBytesMax)
      return fail(Errc::corrupt, "{}: size of {} bytes exceeds the segment limit of {}", path_, size, kFileBytesMax);
    bytes_.resize(size);
    FLURM_TRY(const std::size_t have, file->read(0, bytes_.data(), size));
    // What was not written yet reads as zeros, whether the file is as long already or not.
    bytes_.resize(have);
    bytes_.resize((have + kSector - 1) / kSector * kSector);
    return {};
  }

  SectorState look(std::uint64_t sector, SectorHead& head) const {
    if (sector >= bytes_.size() / kSector) return SectorState::empty;
    return look_at_sector(bytes_.data() + sector * kSector, segment_, sector, head);
  }

  /// The first segment that was kept tells itself what comes before it.
  Result<void> begin() {
    if (segment_ == 1) return {};
    SectorHead head;
    if (look(1, head) != SectorState::whole) return fail(Errc::corrupt, "{}: corrupt at byte {}", path_, kSector);
    scan_.batch = head.batch - 1;
    scan_.chain = get<BatchHead>(bytes_, kSector + sizeof head).chain_before;
    return {};
  }

  /// The number of its sectors; 0: the next batch is not there, or not whole.
  Result<std::uint64_t> read_batch(std::uint64_t sector) {
    SectorHead head;
    if (look(sector, head) != SectorState::whole || head.batch != scan_.batch + 1) return 0;
    const auto about = get<BatchHead>(bytes_, sector * kSector + sizeof head);
    const std::uint64_t sectors = sectors_for(about.length);
    for (std::uint64_t i = 1; i < sectors; ++i) {
      SectorHead next;
      if (look(sector + i, next) != SectorState::whole || next.batch != head.batch || next.chain != head.chain)
        return 0;
    }
    content_.clear();
    for (std::uint64_t i = 0; i < sectors; ++i) content_.append(bytes_, (sector + i) * kSector + sizeof head, kContent);
    if (about.chain_before != scan_.chain || chain_of(content_) != head.chain)
      return fail(Errc::corrupt, "{}: corrupt at byte {}: batch {} does not follow the previous batch", path_,
                  sector * kSector, head.batch);
    if (auto visited = visit_({head.batch, segment_, sector, sectors}, content_); !visited)
      return fail(visited.error().code, "{}: corrupt at byte {}: {}", path_, sector * kSector, visited.error().text);
    scan_.batch = head.batch;
    scan_.chain = head.chain;
    return sectors;
  }

  /// What stands after the last whole batch: nothing, the rest of an interrupted write, or damage.
  Result<void> read_rest(std::uint64_t begin) {
    const std::uint64_t end = bytes_.size() / kSector;
    std::uint64_t last_unfinished = 0;
    for (std::uint64_t sector = begin; sector < end; ++sector) {
      SectorHead head;
      const SectorState state = look(sector, head);
      if (state == SectorState::empty) continue;
      if (state == SectorState::damaged) return fail(Errc::corrupt, "{}: corrupt at byte {}", path_, sector * kSector);
      if (head.batch > scan_.batch + 1)
        return fail(Errc::corrupt, "{}: batch {} is incomplete, but is followed by batch {} in {} at byte {}", missing_,
                    scan_.batch + 1, head.batch, path_, sector * kSector);
      if (head.batch == scan_.batch + 1) last_unfinished = sector;
      if (!scan_.wipe.empty() && scan_.wipe.back().segment == segment_ &&
          scan_.wipe.back().sector + scan_.wipe.back().sectors == sector)
        ++scan_.wipe.back().sectors;
      else
        scan_.wipe.push_back({head.batch, segment_, sector, 1});
    }
    if (last_unfinished != 0) scan_.cut = {path_, begin * kSector, (last_unfinished + 1 - begin) * kSector};
    return {};
  }

  Folder& folder_;
  const VisitBatch& visit_;
  const std::uint64_t last_batch_;
  Scan scan_;
  std::uint32_t segment_ = 0;
  std::string path_, bytes_, content_;
  std::string missing_;  ///< where the next batch should stand, for messages
};

}  // namespace

Result<Scan> scan_segments(Folder& folder, const VisitBatch& visit, std::uint64_t last_batch) {
  FLURM_TRY(const std::vector<std::string> names, folder.list());
  std::vector<std::uint32_t> segments;
  for (const std::string& name : names)
    if (const auto number = segment_number(name)) segments.push_back(*number);
  std::ranges::sort(segments);
  Scanner scanner(folder, visit, last_batch);
  for (std::size_t i = 0; i < segments.size() && !scanner.is_done(); ++i) {
    if (i > 0 && segments[i] != segments[i - 1] + 1)
      return fail(Errc::corrupt, "{}/{} is missing", folder.path(), segment_name(segments[i - 1] + 1));
    FLURM_TRY_VOID(scanner.read(segments[i]));
  }
  return scanner.take();
}

void SegmentMaker::begin(std::uint32_t segment, std::size_t bytes, raft::MemberId member) {
  *this = SegmentMaker();
  segment_ = segment;
  bytes_ = bytes;
  member_ = member;
}

void SegmentMaker::found(std::uint32_t segment) {
  *this = SegmentMaker();
  segment_ = segment;
  ready_ = true;
}

Result<void> SegmentMaker::go_on(Folder& folder) {
  if (ready_) return {};
  auto made = make_part(folder);
  if (!made) {
    file_.reset();
    made_ = 0;
    // It holds space that others may need. If it cannot be removed now, the next opening does it.
    [[maybe_unused]] const auto removed = folder.remove(kTemporary + segment_name(segment_));
  }
  return made;
}

Result<void> SegmentMaker::make_part(Folder& folder) {
  const std::string name = segment_name(segment_), fresh = kTemporary + name;
  if (!file_) {
    FLURM_TRY(file_, folder.open(fresh, Access::create));
  }
  std::string part(std::min(kMadeAtOnce, bytes_ - made_), '\0');
  if (made_ == 0) part.replace(0, kSector, segment_head(segment_, member_));
  FLURM_TRY_VOID(file_->write(made_, part));
  FLURM_TRY_VOID(file_->sync());
  made_ += part.size();
  if (made_ < bytes_) return {};
  FLURM_TRY_VOID(folder.rename(fresh, name));
  FLURM_TRY_VOID(folder.sync());
  file_.reset();
  ready_ = true;
  return {};
}

}  // namespace flurm::wal
