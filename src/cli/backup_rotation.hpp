// cli/backup_rotation.hpp — `flurm backup rotate`, which flurm-backup.timer runs.
#pragma once
#include <string>
#include "base/result.hpp"

namespace flurm::cli {

struct RotationOptions {
  std::string local_dir, directory;
  int keep_days = 7;
  bool no_database = false;  ///< the site backs it up by other means
};

/// Backs up the controllers' state, the configuration, and the database and archives of a flurmdbd on this host. Old
/// backups of a kind are deleted only after a new one was written. Errors: of any part; the others are still attempted.
Result<void> backup_rotate(const RotationOptions& options);

}  // namespace flurm::cli
