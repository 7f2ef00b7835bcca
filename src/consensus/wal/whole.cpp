// wal/whole.cpp — see whole.hpp.
#include "wal/whole.hpp"

#include <algorithm>
#include <utility>

#include "wal/history.hpp"

namespace flurm::wal {
namespace {

Result<WholeSnapshot> whole_of(SnapshotReader& reader) {
  FLURM_TRY(std::string bytes, reader.read(0, ~std::size_t{0}));
  return WholeSnapshot{reader.id(), std::move(bytes), snapshot_name(reader.id().index)};
}

}  // namespace

bool is_log_file(const std::string& name) { return segment_number(name) || snapshot_index(name); }

Result<WholeLog> read_whole(Folder& folder, std::size_t snapshots_max) {
  FLURM_TRY(const auto history, History::open(folder));
  WholeLog whole{.vote = history->vote()};
  if (history->first() <= history->last()) {
    FLURM_TRY(whole.entries, history->read(history->first(), history->last(), ~std::size_t{0}));
  }
  if (!history->snapshot() || snapshots_max == 0) return whole;
  FLURM_TRY(whole.snapshots.emplace_back(), whole_of(*history->snapshot()));
  FLURM_TRY(std::vector<std::string> names, folder.list());
  std::ranges::sort(names, std::greater());
  for (const std::string& name : names) {
    if (whole.snapshots.size() == snapshots_max) break;
    if (!snapshot_index(name) || name >= whole.snapshots.front().file) continue;
    const auto reader = SnapshotReader::open(folder, name);
    if (!reader) continue;
    if (auto older = whole_of(**reader)) whole.snapshots.insert(whole.snapshots.begin(), std::move(*older));
  }
  return whole;
}

Result<void> write_whole(Folder& folder, const Options& options, const WholeLog& whole) {
  FLURM_TRY_VOID(remove_files(folder, is_log_file));
  FLURM_TRY(const auto log, Log::open(folder, options));
  FLURM_TRY_VOID(log->write({.vote = whole.vote}));
  if (!whole.entries.empty() && whole.entries.front().index > 1) {
    // The term of the entry before the first matters only where a snapshot ends with it.
    const raft::Entry& first = whole.entries.front();
    raft::Term term = first.term;
    for (const WholeSnapshot& snapshot : whole.snapshots)
      if (snapshot.id.index == first.index - 1) term = snapshot.id.term;
    FLURM_TRY_VOID(log->begin_after(first.index - 1, term));
  }
  Batch batch;
  std::size_t bytes = 0;
  for (const raft::Entry& entry : whole.entries) {
    batch.entries.push_back(entry);
    bytes += sizeof(RecordHead) + bytes_of(entry).size();
    if (bytes < options.segment_bytes / 8 && &entry != &whole.entries.back()) continue;
    FLURM_TRY_VOID(log->write(std::exchange(batch, {})));
    bytes = 0;
  }
  for (const WholeSnapshot& snapshot : whole.snapshots) {
    // A snapshot that the entries do not follow would replace them.
    if (!whole.entries.empty() && log->term(snapshot.id.index) != snapshot.id.term) {
      if (&snapshot != &whole.snapshots.back()) continue;
      return fail(Errc::einval, "{}: the entries do not follow {}", folder.path(), snapshot.file);
    }
    FLURM_TRY(auto writer, log->begin_snapshot(snapshot.id));
    FLURM_TRY_VOID(writer->add(snapshot.bytes));
    FLURM_TRY_VOID(log->store_snapshot(std::move(writer)));
  }
  return {};
}

}  // namespace flurm::wal
