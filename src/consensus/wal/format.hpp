// wal/format.hpp — how the log's files look, written down once. All numbers are little-endian, all checksums CRC32C.
//
// A segment, `segment-` and its number in 10 digits, is made ahead of time: its head and zeros. It is written from the
// front to the back, by sectors of 512 bytes.
//
//   sector 0:     u32 checksum of the rest of the sector, u32 version, 8 bytes "FLURMWAL", u64 member, u64 segment,
//   zeros other ones:   u32 checksum of the rest of the sector, u32 chain, u64 batch, 496 bytes of content
//                 or zeros: not written yet
//
// Each sector's checksum begins with the place it belongs to (segment and sector), so one that turns up elsewhere does
// not check. A batch is what one synchronous write stored. It begins a sector and has all its sectors to itself, in one
// segment; so no sector is ever written twice. Batches are counted from 1 on, through all segments.
//
//   content:      u32 length of the records, u32 chain of the batch before, records, zeros up to the end of the sector
//   record:       u8 type, u8 kind, u16 zero, u32 length, u64 a, u64 b, `length` bytes
//     1 vote      a: term, b: voted for
//     2 cut       a: index, b: its term. What stood after this entry is gone. A log that does not have this entry is
//     gone
//                 as a whole, and goes on after it (a snapshot has taken its place).
//     3 entry     a: index, b: term; kind as in raft::EntryKind; its bytes
//
// `chain` is the checksum of the batch's whole content, in which that of the batch before stands: a lost, doubled,
// reordered or altered batch breaks the chain. The first batch of each segment begins with the vote and a cut after the
// last entry, so that older segments can be removed.
//
// An interrupted write, or damage? A disk writes whole sectors. After a power cut each sector of a write that was not
// confirmed is new or still what it was: zeros, or (when an older cut-off write could not be wiped, as the disk failed)
// a sector of that one, which has another chain. The next write begins only when the one before is on disk. Hence:
//
//   - A sector that is neither zeros nor has a right checksum is damage, wherever it stands.
//   - A batch of which sectors are missing, and after which no sector of a later batch stands, was never confirmed: it
//   is
//     cut, which means written over with zeros.
//   - A batch of which sectors are missing, though a later one has begun, is damage.
//   - A batch of which no sector is missing, and whose content has not the right chain, is damage.
//
// What this cannot tell: a disk that puts zeros into whole sectors of the very last write.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "raft/types.hpp"

namespace flurm::wal {

constexpr std::uint32_t kFormatVersion = 1;
constexpr std::size_t kSector = 512;
constexpr std::size_t kContent = 496;  ///< bytes of content in a sector

constexpr std::size_t kEntryBytesMax = 64 << 20;   ///< of one entry
constexpr std::size_t kBatchBytesMax = 256 << 20;  ///< of one write

struct SectorHead {
  std::uint32_t checksum = 0, chain = 0;
  std::uint64_t batch = 0;
};
static_assert(sizeof(SectorHead) + kContent == kSector);

struct BatchHead {
  std::uint32_t length = 0, chain_before = 0;
};

enum class RecordType : std::uint8_t { vote = 1, cut = 2, entry = 3 };

struct RecordHead {
  RecordType type{};
  std::uint8_t kind = 0;
  std::uint16_t zero = 0;
  std::uint32_t length = 0;
  std::uint64_t a = 0, b = 0;
};
static_assert(sizeof(RecordHead) == 24);

/// Sectors that a batch with so many bytes of records takes.
constexpr std::uint64_t sectors_for(std::size_t records) {
  return (sizeof(BatchHead) + records + kContent - 1) / kContent;
}

/// Reads a number or a head that begins at byte `at`; the caller has made sure that it is there.
template <class T>
T get(std::string_view bytes, std::size_t at = 0) {
  T value;
  FLURM_CHECK(at + sizeof value <= bytes.size());
  __builtin_memcpy(&value, bytes.substr(at).begin(), sizeof value);
  return value;
}

/// Begins the names of files that are not whole yet. Those that a crash left are removed.
inline const std::string kTemporary = "tmp-";

std::string segment_name(std::uint32_t segment);
/// The number in such a name. nullopt: it is none.
std::optional<std::uint32_t> segment_number(std::string_view name);

/// Sector 0 of a segment.
std::string segment_head(std::uint32_t segment, raft::MemberId member);
/// Whose segment it is. `path` is for messages. Errors: corrupt (no head of this segment, unknown version).
Result<raft::MemberId> check_segment_head(std::string_view bytes, const std::string& path, std::uint32_t segment);

/// Memory in which one batch takes its form, aligned as disks like it. Used again for the next.
class SectorBuffer {
 public:
  /// Begins a batch whose records will have `length` bytes.
  void begin(std::size_t length, std::uint32_t chain_before);
  void add(const RecordHead& head, std::string_view bytes = {});
  /// Where the next record will begin: a sector of the batch, and a byte of its content.
  std::uint64_t sector() const { return used_ / kContent; }
  std::uint16_t offset() const { return static_cast<std::uint16_t>(used_ % kContent); }
  /// Fills in what surrounds the content, for a batch that begins at `sector`; returns its chain.
  std::uint32_t seal(std::uint32_t segment, std::uint64_t sector, std::uint64_t batch);
  /// The sealed batch, and zeros behind it if asked for.
  std::string_view bytes(std::uint64_t sectors_behind = 0);

 private:
  void put(const void* from, std::size_t size);
  void reserve(std::size_t size);

  std::unique_ptr<char, void (*)(void*)> memory_{nullptr, nullptr};
  std::size_t size_ = 0;  ///< of memory_
  std::size_t used_ = 0;  ///< bytes of content
  std::uint64_t sectors_ = 0;
};

/// `content`: of all sectors of a batch.
std::uint32_t chain_of(std::string_view content);

enum class SectorState : std::uint8_t { empty, whole, damaged };
/// What 512 bytes are that were read from there. `head` is set when they are whole.
SectorState look_at_sector(const char* bytes, std::uint32_t segment, std::uint64_t sector, SectorHead& head);

/// Calls `visit` with each record of a whole batch's content, and with where in the content it begins. Errors: corrupt
/// (lengths that do not fit, which only a program's mistake can leave), and what `visit` returns.
using VisitRecord = std::function<Result<void>(const RecordHead& head, std::string_view bytes, std::size_t offset)>;
Result<void> visit_records(std::string_view content, const VisitRecord& visit);

}  // namespace flurm::wal
