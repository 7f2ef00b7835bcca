// migrate/state_folder.hpp — slurmctld's StateSaveLocation on disk. All of it blocks; errors are io, with the path.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "state_convert/handover.hpp"

namespace flurm::migrate {

class StateFolder {
 public:
  explicit StateFolder(std::string path) : path_(std::move(path)) {}

  /// Ours, inside: what roll-backs replaced. That it exists tells a starting controller that slurmctld may run.
  std::string own_folder() const { return path_ + "/flurm-migration"; }
  /// In that, for the roll-back that is being written.
  std::string kept_folder(const state::Migration& migration) const;

  /// Slurm's files, as they would be without the fence.
  Result<handover::Files> read(bool with_scripts) const;
  /// The job state that slurmctld would load: job_state, or else its backup. nullopt: neither exists.
  Result<std::optional<std::string>> read_job_state() const;
  /// Of the slurmctld that ran last.
  Result<std::uint16_t> protocol() const;
  /// A slurmctld has started here, and has had no job to save yet.
  bool is_new() const;
  /// Changes when slurmctld writes.
  std::int64_t stamp() const;

  /// With the fence up, slurmctld refuses to start.
  Result<void> set_fence(bool up, const std::string& cluster) const;
  bool is_fenced() const;
  /// Keeps Slurm's present files, without scripts, in `folder`, unless that was done before.
  Result<void> keep_in(const std::string& folder) const;
  /// These take the place of Slurm's files, on disk, with the fence up.
  Result<void> replace(const handover::Files& files) const;
  /// Flushes its whole file system to disk.
  Result<void> sync() const;

 private:
  std::string path_;
};

/// slurmctld holds a lock on its pid file while it runs: its process id, 0 or less where that is of another namespace.
/// None as well where the file is on another machine.
std::optional<int> lock_holder(const std::string& pid_file);

}  // namespace flurm::migrate
