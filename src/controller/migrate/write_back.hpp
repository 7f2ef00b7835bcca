// migrate/write_back.hpp — replaces the files in StateSaveLocation with FLURM's state. Blocks.
#pragma once
#include "migrate/state_folder.hpp"

namespace flurm::migrate {

inline constexpr std::string_view kExportHint =
    "the accounting daemon was not changed; if it is flurmdbd, run 'flurmdbd export' before you return to slurmdbd";

/// Lists the IDs of the jobs that the next slurmctld has to know, one per line.
std::string expected_file(const StateFolder& folder);

/// Saves the previous files and a backup of `state` first, and leaves the fence up. Does nothing if it has succeeded
/// for this revision of the migration. Errors: io, and those of handover::write_slurm().
Result<void> write_files(const StateFolder& folder, const state::ClusterState& state, const conf::Config& config,
                         std::uint64_t index);

/// Changes when slurmctld saves its jobs.
Result<std::string> job_state_checksum(const StateFolder& folder);

/// Files of an older release than the one that ran lack data, such as the SLUIDs of running jobs. If a rollback wrote
/// such files and no slurmctld has used them, this writes them again from the saved state. The fence must be up.
Result<void> undo_downgrade(const StateFolder& folder, const conf::Config& config);

}  // namespace flurm::migrate
