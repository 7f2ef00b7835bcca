// cli/backup_rotation.hpp — `flurm backup rotate`, which flurm-backup.timer runs.
#pragma once
#include <string>
#include "base/result.hpp"

namespace flurm::cli {

struct RotationOptions {
  std::string local_dir, directory;
  int keep_days = 7;
};

/// Backs up the controllers' state, and the SQLite database of a flurmdbd on this host. Old backups of either kind are
/// deleted only after a new one was written. Errors: of either; the other one is still attempted.
Result<void> backup_rotate(const RotationOptions& options);

}  // namespace flurm::cli
