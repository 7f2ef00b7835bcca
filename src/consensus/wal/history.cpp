// wal/history.cpp — see history.hpp.
#include "wal/history.hpp"

#include <string>
#include <utility>

namespace flurm::wal {

Result<std::unique_ptr<History>> History::open(Folder& folder) {
  constexpr int kTriesMax = 20;
  std::string before;
  std::uint64_t last_batch = kAllBatches;
  for (int tries = 1;; ++tries) {
    std::unique_ptr<History> history(new History(folder));
    const Result<void> read = history->read_all(last_batch);
    if (read) return history;
    // The owner writes and removes while this reads, so a batch may seem to be in pieces although later ones are there.
    // What is still so when it is read again is damage; if it is not, that batch is the last one here.
    if (read.error().text == before || read.error().code == Errc::einval || tries == kTriesMax)
      return fail(read.error());
    before = read.error().text;
    last_batch = history->failed_batch_.value_or(kAllBatches);
  }
}

Result<void> History::read_all(std::uint64_t last_batch) {
  FLURM_TRY(snapshot_, newest_snapshot(folder_, nullptr));
  std::uint64_t seen = 0;
  auto scan = replay(folder_, contents_, last_batch, &seen);
  if (!scan) {
    if (scan.error().code == Errc::corrupt && seen > 0) failed_batch_ = seen + 1;
    return fail(scan.error());
  }
  scan_ = std::move(*scan);
  if (scan_.segments.empty() && !snapshot_) return fail(Errc::einval, "{}: no Raft log found", folder_.path());
  FLURM_TRY_VOID(check_together(folder_, scan_, contents_, snapshot_.get()));
  if (snapshot_ && !contents_.has(snapshot_->id().index, snapshot_->id().term))
    contents_.cut(snapshot_->id().index, snapshot_->id().term);  // as the log will with its next write
  return {};
}

}  // namespace flurm::wal
