// cli/backup_files.hpp — the files that a restore needs besides the state and the database.
#pragma once
#include <set>
#include <string>

#include "base/result.hpp"

namespace flurm::cli {

using Paths = std::set<std::string>;

/// The files in the directory of `slurm_conf`, those that the daemons' files include, and the JWT keys.
/// Errors: io, einval.
Result<Paths> configuration_files(const std::string& slurm_conf);
/// The accounting archives in `directory`, which need not exist. Errors: io.
Result<Paths> archive_files(const std::string& directory);

enum class Links : bool { keep, follow };
/// Writes a tar archive with their owners and modes, which only its owner can read. Errors: io.
Result<void> write_tar(const std::string& file, const Paths& paths, Links links);

}  // namespace flurm::cli
