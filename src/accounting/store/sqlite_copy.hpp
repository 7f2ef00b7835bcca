// store/sqlite_copy.hpp — copies an SQLite database into a file that is already open.
#pragma once
#include <string>
#include "base/result.hpp"

namespace flurm::store {

/// Writes a consistent, compacted copy to `fd`, an empty file that is open for reading and writing, and checks it.
/// The file is never opened by name, and is not synced. Errors: db_connection, corrupt.
Result<void> copy_sqlite(const std::string& database, int fd);

}  // namespace flurm::store
