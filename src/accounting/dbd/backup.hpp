// dbd/backup.hpp — a consistent copy of the SQLite database, while flurmdbd runs.
#pragma once
#include <string>
#include "base/result.hpp"

namespace flurm::dbd {

/// The file appears only when it is complete, checked and on disk, with mode 0600. Root reads the database as
/// SlurmUser. Blocks.
/// Errors: einval (not SQLite), io, db_connection, corrupt.
Result<void> back_up_database(const std::string& config_file, const std::string& file);

}  // namespace flurm::dbd
