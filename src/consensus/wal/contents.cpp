// wal/contents.cpp — see contents.hpp.
#include "wal/contents.hpp"

#include <algorithm>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

namespace flurm::wal {
namespace {

std::size_t memory_of(const raft::Entry& entry) { return sizeof entry + (entry.bytes ? entry.bytes->size() : 0); }

/// Reads content of segments, by larger pieces than it is asked for: entries that are read stand one after another.
class ContentReader {
 public:
  explicit ContentReader(Folder& folder) : folder_(folder) {}

  /// `size` bytes of content, from a byte of a sector's content on.
  Result<void> read(std::uint32_t segment, std::uint64_t sector, std::size_t offset, char* to, std::size_t size) {
    while (size > 0) {
      sector += offset / kContent;
      offset %= kContent;
      FLURM_TRY(const char* const from, content(segment, sector, (offset + size + kContent - 1) / kContent));
      const std::size_t now = std::min(size, kContent - offset);
      std::memcpy(to, from + offset, now);
      to += now;
      size -= now;
      offset += now;
    }
    return {};
  }

 private:
  /// The checked content of one sector; `wanted` sectors will be asked for.
  Result<const char*> content(std::uint32_t segment, std::uint64_t sector, std::size_t wanted) {
    constexpr std::size_t kSectorsMin = 512;
    if (segment != segment_ || sector < first_ || sector >= first_ + bytes_.size() / kSector) {
      if (segment != segment_) {
        FLURM_TRY(file_, folder_.open(segment_name(segment), Access::read));
        segment_ = segment;
      }
      bytes_.resize(std::max(wanted, kSectorsMin) * kSector);
      first_ = sector;
      FLURM_TRY(const std::size_t size, file_->read(sector * kSector, bytes_.data(), bytes_.size()));
      bytes_.resize(size / kSector * kSector);
    }
    const std::size_t at = (sector - first_) * kSector;
    SectorHead head;
    if (at >= bytes_.size() || look_at_sector(bytes_.data() + at, segment, sector, head) != SectorState::whole)
      return fail(Errc::corrupt, "{}/{}: corrupt at byte {}", folder_.path(), segment_name(segment), sector * kSector);
    return bytes_.data() + at + sizeof head;
  }

  Folder& folder_;
  std::unique_ptr<File> file_;
  std::uint32_t segment_ = 0;
  std::uint64_t first_ = 0;
  std::string bytes_;
};

}  // namespace

std::optional<raft::Term> Contents::term(raft::Index index) const {
  if (index == before_) return term_before_;
  if (index < first() || index > last()) return std::nullopt;
  return places_[index - first()].term;
}

void Contents::cut(raft::Index after, raft::Term its_term) {
  if (!has(after, its_term)) {
    places_.clear();
    newest_.clear();
    newest_bytes_ = 0;
    before_ = after;
    term_before_ = its_term;
    return;
  }
  places_.resize(after - before_);
  while (!newest_.empty() && newest_.back().index > after) {
    newest_bytes_ -= memory_of(newest_.back());
    newest_.pop_back();
  }
}

void Contents::add(const raft::Entry& entry, const Place& place) {
  places_.push_back(place);
  newest_.push_back(entry);
  newest_bytes_ += memory_of(entry);
  trim();
}

void Contents::trim() {
  while (newest_bytes_ > memory_bytes_) {
    newest_bytes_ -= memory_of(newest_.front());
    newest_.pop_front();
  }
}

bool Contents::may_go(std::uint32_t segment, raft::Index index) const {
  // Later entries never stand in earlier segments.
  const std::size_t next = std::max(index, before_) - before_;
  return next >= places_.size() || places_[next].segment > segment;
}

void Contents::drop(std::uint32_t segment) {
  while (!places_.empty() && places_.front().segment <= segment) {
    term_before_ = places_.front().term;
    ++before_;
    places_.pop_front();
  }
  while (!newest_.empty() && newest_.front().index <= before_) {
    newest_bytes_ -= memory_of(newest_.front());
    newest_.pop_front();
  }
}

Result<void> Contents::replay(const RecordHead& head, std::string_view bytes, const Place& place) {
  switch (head.type) {
    case RecordType::vote:
      if (head.a < vote_.term)
        return fail(Errc::corrupt, "a vote in term {} cannot follow a vote in term {}", head.a, vote_.term);
      vote_ = {head.a, head.b};
      return {};
    case RecordType::cut:
      cut(head.a, head.b);
      return {};
    case RecordType::entry:
      break;
    default:
      return fail(Errc::corrupt, "unknown record type {}", static_cast<int>(head.type));
  }
  if (head.a != last() + 1 || head.b < last_term())
    return fail(Errc::corrupt, "entry {} of term {} cannot follow entry {} of term {}", head.a, head.b, last(),
                last_term());
  const auto kind = static_cast<raft::EntryKind>(head.kind);
  raft::Entry entry{.index = head.a, .term = head.b, .kind = kind};
  if (kind != raft::EntryKind::none) entry.bytes = std::make_shared<const std::string>(bytes);
  add(entry, place);
  return {};
}

Result<std::vector<raft::Entry>> Contents::read(Folder& folder, raft::Index from, raft::Index to,
                                                std::size_t max_bytes) const {
  if (from < first() || to > last() || from > to)
    return fail(Errc::einval, "{}: cannot read entries {} to {}: the log has entries {} to {}", folder.path(), from, to,
                first(), last());
  std::vector<raft::Entry> entries;
  ContentReader reader(folder);
  std::size_t size = 0;
  for (raft::Index index = from; index <= to; ++index) {
    const Place& place = places_[index - first()];
    size += place.length;
    if (size > max_bytes && index > from) break;
    if (!newest_.empty() && index >= newest_.front().index) {
      entries.push_back(newest_[index - newest_.front().index]);
      continue;
    }
    RecordHead head;
    FLURM_TRY_VOID(reader.read(place.segment, place.sector, place.offset, reinterpret_cast<char*>(&head), sizeof head));
    if (head.type != RecordType::entry || head.a != index || head.b != place.term || head.length != place.length)
      return fail(Errc::corrupt, "{}/{}: entry {} not found at byte {}", folder.path(), segment_name(place.segment),
                  index, place.sector * kSector);
    raft::Entry entry{.index = index, .term = place.term, .kind = place.kind};
    if (place.kind != raft::EntryKind::none) {
      std::string bytes(place.length, '\0');
      FLURM_TRY_VOID(reader.read(place.segment, place.sector, place.offset + sizeof head, bytes.data(), bytes.size()));
      entry.bytes = std::make_shared<const std::string>(std::move(bytes));
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

}  // namespace flurm::wal
