// cli/slurm_release.hpp — the slurmctld that a rollback starts, and the release that it writes files for.
#pragma once
#include <string>
#include <vector>

#include "cli/migrate.hpp"

namespace flurm::cli {

/// Such as "24.11", of one of Slurm's programs. Empty if it is missing, or a link to flurmctld, or of an unknown
/// release.
std::string release_of_program(const std::string& program, const std::vector<std::string>& environment);

/// Asks the installed slurmctld. `recorded` is the release that ran last, if that is known. Returns "" for that one.
/// Errors: einval, the options contradict what is installed.
Result<std::string> release_to_write(const MigrateOptions& options, const std::string& recorded);

/// Errors: io, there is no slurmctld to start; einval, the rollback would start flurmctld under that name.
Result<void> check_slurmctld(const MigrateOptions& options);

}  // namespace flurm::cli
