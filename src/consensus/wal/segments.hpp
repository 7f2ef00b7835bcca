// wal/segments.hpp — the log's files: reading what they hold from the start, and making the next one ahead of time.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "raft/types.hpp"
#include "wal/files.hpp"
#include "wal/format.hpp"

namespace flurm::wal {

/// Where a batch stands.
struct BatchPlace {
  std::uint64_t batch = 0;  ///< its number
  std::uint32_t segment = 0;
  std::uint64_t sector = 1, sectors = 0;
};

/// The rest of a write that was never confirmed.
struct UnfinishedWrite {
  std::string file;  ///< its path
  std::uint64_t offset = 0, bytes = 0;
  bool operator==(const UnfinishedWrite&) const = default;
};

/// What reading all segments has shown.
struct Scan {
  raft::MemberId member = 0;  ///< whose log it is; 0: there is no segment
  std::vector<std::uint32_t> segments;
  std::uint64_t batch = 0;  ///< number of the last one; 0: none was ever stored
  std::uint32_t chain = 0;
  BatchPlace last;                     ///< of the last batch, or where the first one goes
  std::vector<BatchPlace> wipe;        ///< sectors that cut-off writes left
  std::optional<UnfinishedWrite> cut;  ///< the last write, if it was interrupted
};

/// Calls `visit` with each batch, in order, then tells an interrupted write from damage. Changes nothing. Errors:
/// corrupt (names file and offset), io, and what `visit` returns, with file and offset before it.
using VisitBatch = std::function<Result<void>(const BatchPlace& place, std::string_view content)>;
/// last_batch: reading ends after it, and what follows is not looked at.
constexpr std::uint64_t kAllBatches = ~std::uint64_t{0};
Result<Scan> scan_segments(Folder& folder, const VisitBatch& visit, std::uint64_t last_batch = kAllBatches);

/// Makes a segment: zeros, so that the blocks are there when a write needs them, and nothing but data is left to sync.
class SegmentMaker {
 public:
  /// Begins anew, with nothing made yet.
  void begin(std::uint32_t segment, std::size_t bytes, raft::MemberId member);
  /// The segment is there already, from an earlier run.
  void found(std::uint32_t segment);
  std::uint32_t segment() const { return segment_; }
  bool is_ready() const { return ready_; }
  /// Does a part of the work, some milliseconds long, unless it is done. Errors: io (a full disk): what was made is
  /// gone, and the next call begins again.
  Result<void> go_on(Folder& folder);

 private:
  Result<void> make_part(Folder& folder);

  std::uint32_t segment_ = 0;
  std::size_t bytes_ = 0, made_ = 0;
  raft::MemberId member_ = 0;
  std::unique_ptr<File> file_;
  bool ready_ = false;
};

}  // namespace flurm::wal
