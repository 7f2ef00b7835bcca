// replicated_log/founding.cpp — see founding.hpp.
#include "replicated_log/founding.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/crc32c.hpp"
#include "raft/core.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/envelope.hpp"
#include "replicated_log/storage.hpp"

namespace flurm::replog {
namespace {

namespace fs = std::filesystem;

Result<std::vector<Member>> founders(const RaftOptions& options) {
  std::vector<Member> members;
  for (const Member& member : options.members) members.push_back(with_address(member));
  std::ranges::sort(members, {}, &Member::id);
  FLURM_TRY_VOID(raft::check(members));
  if (!raft::find_member(members, options.self))
    return fail(Errc::einval, "member {} is not in the list of members", options.self);
  return members;
}

Result<void> fill(const std::string& directory, const RaftOptions& options, std::uint64_t index,
                  std::string_view state, const Identity& identity) {
  FLURM_TRY(std::vector<Member> members, founders(options));
  wal::WholeLog whole{.vote = {.term = 1}};
  // The list of members counts as an entry, too.
  whole.snapshots.push_back(
      {{index + 1, 1, {1, std::move(members)}}, seal_snapshot(std::string(state), {index, crc32c(state)})});
  FLURM_TRY(const auto folder, open_folder(directory, wal::Access::create));
  FLURM_TRY_VOID(make_log(*folder, wal_options(options), whole, identity));
  return {};
}

}  // namespace

wal::Options wal_options(const RaftOptions& options) {
  return {.self = options.self,
          .segment_bytes = options.segment_bytes,
          .trailing = options.snapshot_trailing,
          .older_snapshots = kSnapshotsKept - 1,
          .locks = false};
}

Member with_address(Member member) {
  if (member.address.empty()) member.address = std::to_string(member.id);
  return member;
}

Result<wal::WholeLog> founded_log(const RaftOptions& options) {
  FLURM_TRY(const std::vector<Member> members, founders(options));
  raft::Stored stored = raft::founding(members);
  return wal::WholeLog{.vote = stored.vote, .entries = std::move(stored.entries)};
}

Result<void> found_log(const RaftOptions& options, std::uint64_t index, std::string_view state,
                       const Identity& identity) {
  std::error_code error;
  const bool existed = fs::exists(options.directory, error);
  if (existed && !fs::is_empty(options.directory, error))
    return fail(Errc::einval, "{} is not empty: move it aside before restoring a backup", options.directory);
  // In place, because the caller may not be able to write the parent directory. The marker is written last, and a
  // controller refuses a snapshot without it.
  Result<void> done = fill(options.directory, options, index, state, identity);
  if (done) return done;
  for (fs::directory_iterator at(options.directory, error), end; !error && at != end; at.increment(error))
    fs::remove(at->path(), error);
  if (!existed) fs::remove(options.directory, error);
  return done;
}

}  // namespace flurm::replog
