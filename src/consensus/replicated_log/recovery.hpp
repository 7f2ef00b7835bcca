// replicated_log/recovery.hpp — by hand: a log whose majority is gone for good goes on with those that are left, at a price; a
// damaged one is put away.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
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

/// Makes the member that the log belongs to, and `others` of its members, the only ones. Everything in this log will
/// count as committed; the others get it when they are started as they are. Call it as the directory's owner. Errors:
/// as above; einval when these are a majority already.
Result<void> recover(const std::string& directory, const std::vector<std::uint64_t>& others = {});

/// The directory of a member that is to get everything from the others: what is there is kept in a folder below, whose
/// path this returns. Errors: einval (no log, in use), io.
Result<std::string> begin_anew(const std::string& directory);

}  // namespace flurm::replog
