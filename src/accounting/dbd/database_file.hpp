// dbd/database_file.hpp — notices that an SQLite database has vanished, as on a volume that is not mounted.
//
// A marker file says that the daemon has used a path. There is one beside the database, and one beside the log, which
// is usually on another volume.
#pragma once
#include <string>

#include "base/result.hpp"
#include "store/session.hpp"

namespace flurm::dbd {

/// Errors: einval, the database is missing or empty although a marker names it. `log_file` may be empty.
Result<void> check_database_file(const store::Place& place, const std::string& log_file);
/// Writes the markers where the directories allow it.
void mark_database_file(const store::Place& place, const std::string& log_file);

}  // namespace flurm::dbd
