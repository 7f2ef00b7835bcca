// wal/replay.hpp — from a folder to what its log holds: what opening a log and reading that of another process share.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "wal/contents.hpp"
#include "wal/files.hpp"
#include "wal/segments.hpp"
#include "wal/snapshot.hpp"

namespace flurm::wal {

/// Takes all segments into `contents`, which is empty. seen: receives the number of the last good batch, whatever
/// follows. Errors: as scan_segments().
Result<Scan> replay(Folder& folder, Contents& contents, std::uint64_t last_batch = kAllBatches,
                    std::uint64_t* seen = nullptr);

/// The newest snapshot, null when there is none. others: receives the names of older ones. Errors: corrupt, io.
Result<std::unique_ptr<SnapshotReader>> newest_snapshot(Folder& folder, std::vector<std::string>* others);

/// Whether nothing is missing between the snapshot (or null) and the log, nor at the log's end. Errors: corrupt.
Result<void> check_together(Folder& folder, const Scan& scan, const Contents& contents, const SnapshotReader* snapshot);

}  // namespace flurm::wal
