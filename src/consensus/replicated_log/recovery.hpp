// replicated_log/recovery.hpp — by hand: a log whose majority is gone for good goes on with those that are left, at a price; a
// damaged one is put away.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "raft/entries.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/log.hpp"

namespace flurm::replog {

/// What a log's directory says about itself.
struct Survivor {
  std::uint64_t self = 0;
  std::vector<Member> members;  ///< as the log has them
  std::uint64_t last = 0;       ///< its last entry, which may never have been acknowledged
};

/// Errors: einval (no log, in use, of a member that never counted), corrupt (names the file), io.
Result<Survivor> look_at_survivor(const std::string& directory);

/// The members that recover() would keep. Errors: einval (the survivor was removed, or these are a majority already).
Result<std::vector<Member>> members_after_recovery(const std::string& directory, const Survivor& survivor,
                                                   const std::vector<std::uint64_t>& others);

/// Makes the member that the log belongs to, and `others` of its members, the only ones. Everything in this log will
/// count as committed; the others get it when they are started as they are. Call it as the directory's owner. Errors:
/// those of both functions above.
Result<void> recover(const std::string& directory, const std::vector<std::uint64_t>& others = {});

/// The directory of a member that is to get everything from the others: what is there is kept in a folder below, whose
/// path this returns. Errors: einval (no log, in use), io.
Result<std::string> begin_anew(const std::string& directory);

// The steps of these, which a takeover and the start from a copy use too. The log is closed, and its folder locked.

/// Errors: corrupt.
Result<std::vector<Member>> members_in(const wal::WholeLog& whole);
raft::Place last_place_of(const wal::WholeLog& whole);
/// The same without reading the entries into memory. Errors: corrupt, io, einval (there is no log).
Result<raft::Place> last_place_in(wal::Folder& folder);
/// Whether a log that ends with `first` would win an election against one that ends with `second`.
bool is_more_recent(raft::Place first, raft::Place second);

/// Moves the files that are `meant` into the existing subdirectory `below`, the marker first. Errors: io.
Result<void> move_log(wal::Folder& folder, const std::string& below, bool (*meant)(const std::string& name));
/// Puts `whole` in place of the folder's log. A log that is not part of it is kept as by begin_anew(). Errors: io.
Result<void> replace_log(wal::Folder& folder, const Mark& mark, wal::WholeLog whole);
/// Appends a list of members in a new term. Errors: corrupt, io.
Result<void> append_members(wal::Folder& folder, std::uint64_t self, const std::vector<Member>& members,
                            raft::Term term);

}  // namespace flurm::replog
