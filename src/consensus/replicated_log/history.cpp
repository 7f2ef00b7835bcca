// replicated_log/history.cpp — see history.hpp.
#include "replicated_log/history.hpp"

#include <ranges>
#include <utility>

#include "replicated_log/directory.hpp"
#include "replicated_log/entry_gate.hpp"
#include "replicated_log/storage.hpp"

namespace flurm::replog {
namespace {

/// A directory without a log has no past.
Result<wal::WholeLog> log_in(const std::string& directory, std::size_t snapshots_max) {
  FLURM_TRY(const auto folder, open_folder(directory, wal::Access::read));
  auto whole = read_log(*folder, snapshots_max);
  if (!whole && whole.error().code == Errc::einval) return wal::WholeLog{};
  return whole;
}

}  // namespace

Result<std::optional<StoredSnapshot>> read_snapshot(const std::string& directory, std::uint64_t last) {
  FLURM_TRY(const wal::WholeLog whole, log_in(directory, kSnapshotsKept));
  for (const wal::WholeSnapshot& stored : std::views::reverse(whole.snapshots)) {
    StoredSnapshot snapshot{.file = stored.file, .link = {}, .state = {}};
    const Result<std::string_view> state = open_snapshot(stored.bytes, snapshot.link);
    if (!state) return fail(Errc::corrupt, "{}/{}: {}", directory, stored.file, state.error().text);
    if (snapshot.link.index > last) continue;
    snapshot.state = *state;
    return std::optional(std::move(snapshot));
  }
  return std::optional<StoredSnapshot>();
}

Result<void> read_entries(const std::string& directory, const std::optional<Link>& after, const VisitEntry& visit) {
  FLURM_TRY(const wal::WholeLog whole, log_in(directory, 0));
  std::optional<Link> link = after;
  const std::set<std::uint64_t> skipped = marker_targets(whole.entries);
  for (const raft::Entry& stored : whole.entries) {
    if (stored.kind != raft::EntryKind::data) continue;
    FLURM_TRY(const Link before, link_before(*stored.bytes));
    if (link && before.index < link->index) continue;  // a snapshot has it
    // Without a snapshot to begin at, whatever is kept first is believed to follow what is not kept.
    link = link.value_or(before);
    const Result<std::string_view> entry = open_entry(*stored.bytes, *link);
    if (!entry) return fail(Errc::corrupt, "{}: {}", directory, entry.error().text);
    if (skipped.contains(link->index) || marker_target(*entry)) continue;
    FLURM_TRY(const bool go_on, visit(link->index, *entry));
    if (!go_on) break;
  }
  return {};
}

}  // namespace flurm::replog
