// wal/replay.cpp — see replay.hpp.
#include "wal/replay.hpp"

#include <algorithm>

namespace flurm::wal {

Result<Scan> replay(Folder& folder, Contents& contents, std::uint64_t last_batch, std::uint64_t* seen) {
  const auto visit = [&](const BatchPlace& batch, std::string_view content) -> Result<void> {
    FLURM_TRY_VOID(visit_records(content, [&](const RecordHead& head, std::string_view bytes, std::size_t offset) {
      return contents.replay(head, bytes,
                             {.term = head.b,
                              .segment = batch.segment,
                              .sector = static_cast<std::uint32_t>(batch.sector + offset / kContent),
                              .length = head.length,
                              .offset = static_cast<std::uint16_t>(offset % kContent),
                              .kind = static_cast<raft::EntryKind>(head.kind)});
    }));
    if (seen) *seen = batch.batch;
    return {};
  };
  return scan_segments(folder, visit, last_batch);
}

Result<std::unique_ptr<SnapshotReader>> newest_snapshot(Folder& folder, std::vector<std::string>* others) {
  FLURM_TRY(const std::vector<std::string> names, folder.list());
  std::vector<raft::Index> found;
  for (const std::string& name : names)
    if (const auto index = snapshot_index(name)) found.push_back(*index);
  if (found.empty()) return nullptr;
  std::ranges::sort(found);
  if (others)
    for (std::size_t i = 0; i + 1 < found.size(); ++i) others->push_back(snapshot_name(found[i]));
  return SnapshotReader::open(folder, snapshot_name(found.back()));
}

Result<void> check_together(Folder& folder, const Scan& scan, const Contents& contents,
                            const SnapshotReader* snapshot) {
  const raft::Index stored = snapshot ? snapshot->id().index : 0;
  if (snapshot && scan.segments.empty())
    return fail(Errc::corrupt, "{}: {} exists, but all segments are missing", folder.path(), snapshot_name(stored));
  if (snapshot && snapshot->batch() > scan.batch)
    return fail(Errc::corrupt, "{}: the log ends with batch {}, but had {} when {} was stored: segments are missing",
                folder.path(), scan.batch, snapshot->batch(), snapshot_name(stored));
  if (contents.first() > stored + 1)
    return fail(Errc::corrupt, "{}: entries {} to {} are missing", folder.path(), stored + 1, contents.first() - 1);
  return {};
}

}  // namespace flurm::wal
