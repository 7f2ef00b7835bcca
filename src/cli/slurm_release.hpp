// cli/slurm_release.hpp — which release of Slurm a rollback writes its files for.
#pragma once
#include <string>
#include "cli/migrate.hpp"

namespace flurm::cli {

/// Asks the installed slurmctld. `recorded` is the release that ran last, if that is known. Returns "" for that one.
/// Errors: einval, the options contradict what is installed.
Result<std::string> release_to_write(const MigrateOptions& options, const std::string& recorded);

}  // namespace flurm::cli
