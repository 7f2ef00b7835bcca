// replicated_log/shared_directory.cpp — see shared_directory.hpp.
#include "replicated_log/shared_directory.hpp"

#include <algorithm>

#include "base/log.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/recovery.hpp"
#include "replicated_log/storage.hpp"

namespace flurm::replog {
namespace {

constexpr std::string_view kClusterFileHead = "FLURM cluster ";

Result<bool> has_entry(wal::Folder& folder, const std::string& name) {
  FLURM_TRY(const auto names, folder.list());
  return std::ranges::count(names, name) != 0;
}

bool is_part_of_copy(const std::string& name) { return name == kMarker || wal::is_log_file(name); }

std::unexpected<Error> is_another_cluster(const std::string& directory, const Identity& own, const std::string& shared,
                                          const Identity& expected) {
  return fail(expected.origin != 0 ? Errc::outdated : Errc::einval,
              "{} has the state of cluster {}, but StateSaveLocation {} belongs to cluster {}. The "
              "data directory is from another cluster, or from before a restore: correct RaDataDir, or move it aside. "
              "If it is the right one, remove {}/{}",
              directory, own.text(), shared, expected.text(), shared, kClusterFile);
}

/// `own`: the mark of `local`, if it has a log.
Result<void> take_newer_copy(wal::Folder& local, const std::optional<Mark>& own, const SharedOptions& shared,
                             const std::optional<Identity>& cluster) {
  FLURM_TRY(const auto copy, find_directory(shared.path, shared.own_copy));
  if (!copy) return {};
  FLURM_TRY(const std::optional<Mark> mark, read_mark(*copy));
  if (!mark || mark->identity != cluster.value_or(mark->identity)) return {};
  if (own && (own->identity != mark->identity || own->member != mark->member)) return {};

  FLURM_TRY(const raft::Place copied, last_place_in(*copy));
  if (own) {
    // A corrupt log is reported when it is opened.
    const Result<raft::Place> stored = last_place_in(local);
    if (!stored || !is_more_recent(copied, *stored)) return {};
  }
  FLURM_TRY(wal::WholeLog whole, wal::read_whole(*copy, 1));
  FLURM_TRY_VOID(replace_log(local, *mark, std::move(whole)));
  log(Level::info, "replog.taken_from_copy", {{"directory", local.path()}, {"copy", copy->path()}});
  return {};
}

}  // namespace

Result<std::optional<Identity>> read_cluster_file(const std::string& shared) {
  FLURM_TRY(const auto folder, open_folder(shared, wal::Access::read));
  FLURM_TRY(const bool exists, has_entry(*folder, kClusterFile));
  if (!exists) return std::nullopt;
  FLURM_TRY(const std::string text, wal::read_file(*folder, kClusterFile));
  std::string_view line = std::string_view(text).substr(0, text.find('\n'));
  line.remove_prefix(std::min(line.size(), kClusterFileHead.size()));
  if (const std::optional<Identity> identity = Identity::parse(line)) return identity;
  return fail(Errc::corrupt, "{}/{} does not name a cluster; remove it if RaDataDir is right", shared, kClusterFile);
}

Result<void> write_cluster_file(const std::string& shared, const Identity& identity) {
  FLURM_TRY(const auto folder, open_folder(shared, wal::Access::create));
  return wal::replace_file(*folder, kClusterFile, fmt::format("{}{}\n", kClusterFileHead, identity.text()));
}

Result<std::shared_ptr<wal::Folder>> find_directory(const std::string& shared, const std::string& name) {
  FLURM_TRY(const auto folder, open_folder(shared, wal::Access::read));
  FLURM_TRY(const bool exists, has_entry(*folder, name));
  if (!exists) return nullptr;
  return open_folder(shared + "/" + name, wal::Access::read);
}

Result<void> retire_copy(wal::Folder& copy) {
  FLURM_TRY(const bool is_complete, has_entry(copy, kMarker));
  if (!is_complete) return wal::remove_files(copy, is_part_of_copy);
  FLURM_TRY(const auto previous, open_folder(copy.path() + "/previous", wal::Access::create));
  FLURM_TRY_VOID(wal::remove_files(*previous, is_part_of_copy));
  return move_log(copy, "previous", is_part_of_copy);
}

Result<void> retire_copy(const std::string& shared, const std::string& name) {
  FLURM_TRY(const auto copy, find_directory(shared, name));
  return copy ? retire_copy(*copy) : Result<void>();
}

Result<void> forget_cluster(const std::string& shared) {
  FLURM_TRY(const auto folder, open_folder(shared, wal::Access::read));
  FLURM_TRY(const auto names, folder->list());
  for (const std::string& name : names)
    if (name.starts_with(kCopyName)) FLURM_TRY_VOID(retire_copy(shared, name));
  if (std::ranges::count(names, kClusterFile) == 0) return {};
  return wal::remove_files(*folder, [](const std::string& name) { return name == kClusterFile; });
}

Result<std::optional<Identity>> compare_with_shared(const std::string& directory, const SharedOptions& shared) {
  FLURM_TRY(const auto local, open_folder(directory, wal::Access::create));
  FLURM_TRY(std::optional<Mark> own, read_mark(*local));
  const Result<std::optional<Identity>> cluster = read_cluster_file(shared.path);
  // An unavailable directory stops no controller that has a log. Health reports it.
  if (!cluster) return own && cluster.error().code == Errc::io ? std::optional<Identity>() : cluster;
  if (own && !own->joining && *cluster) {
    // Only one of several controllers can have missed the entry with the ID.
    const bool may_lack_id = !shared.is_single || (*cluster)->id == 0;
    if (!(may_lack_id ? own->identity.matches(**cluster) : own->identity == **cluster))
      return is_another_cluster(directory, own->identity, shared.path, **cluster);
  }
  if (shared.own_copy.empty()) return cluster;

  if (!own) {  // a refused start leaves an empty directory empty
    FLURM_TRY(const auto copy, find_directory(shared.path, shared.own_copy));
    if (!copy) return cluster;
  }
  FLURM_TRY(const auto lock, local->lock());
  const Result<void> taken = take_newer_copy(*local, own, shared, *cluster);
  if (taken) return cluster;
  // With a corrupt copy, one of two can still get the other's log. Any other error may be gone at the next start.
  if (!directory_owner(directory) && (shared.is_single || taken.error().code != Errc::corrupt))
    return fail(taken.error().code, "cannot fill {} from its copy in StateSaveLocation: {}", directory,
                taken.error().text);
  log(Level::error, "replog.copy_unusable", {{"error", taken.error().text}});
  return cluster;
}

}  // namespace flurm::replog
