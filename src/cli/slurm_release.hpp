// cli/slurm_release.hpp — the slurmctld that a rollback starts, and the release that it writes files for.
#pragma once
#include <string>
#include "cli/migrate.hpp"

namespace flurm::cli {

/// Asks the installed slurmctld. `recorded` is the release that ran last, if that is known. Returns "" for that one.
/// Errors: einval, the options contradict what is installed.
Result<std::string> release_to_write(const MigrateOptions& options, const std::string& recorded);

/// Errors: io, there is no slurmctld to start; einval, the rollback would start flurmctld under that name.
Result<void> check_slurmctld(const MigrateOptions& options);

}  // namespace flurm::cli
