// migrate/offline.cpp — see offline.hpp.
#include "migrate/offline.hpp"

#include <unistd.h>
#include "base/plural.hpp"
#include "exec/fd.hpp"
#include "io/clock.hpp"
#include "migrate/copy.hpp"
#include "migrate/driver.hpp"
#include "migrate/write_back.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/history.hpp"
#include "replicated_log/storage.hpp"
#include "state/apply.hpp"

namespace flurm::migrate {
namespace {

struct Replayed {
  state::ClusterState state;
  std::uint64_t index = 0;
};

/// Contains the checksum of the job state that the rollback wrote.
std::string offline_marker(const StateFolder& folder, const std::string& controller) {
  return folder.own_folder() + "/rolled-back." + controller;
}

Result<Replayed> replay_directory(const std::string& directory, std::uint64_t last) {
  Replayed out;
  FLURM_TRY(const auto snapshot, replog::read_snapshot(directory, last));
  const replog::Link link = snapshot ? snapshot->link : replog::Link{};
  if (snapshot) {
    FLURM_TRY(out.state, state::load(snapshot->state));
  }
  out.index = link.index;
  FLURM_TRY_VOID(
      replog::read_entries(directory, link, [&](std::uint64_t index, std::string_view bytes) -> Result<bool> {
        if (index > last) return false;
        FLURM_TRY(const state::Entry entry, state::decode(bytes));
        std::ignore = state::apply(out.state, entry);
        out.index = index;
        return true;
      }));
  return out;
}

/// Slurm's files must not be replaced with a state that is older than they are.
Result<void> check_up_to_date(const state::Migration& migration, const StateFolder& folder,
                              const OfflineRollback& rollback) {
  FLURM_TRY(const std::string checksum, job_state_checksum(folder));
  std::string marker;
  for (const std::string& name : rollback.controllers)
    if (marker.empty()) marker = exec::read_small_file(offline_marker(folder, name));
  bool is_current = folder.is_fenced() || migration.revision == 0;
  if (migration.beside_slurm())
    is_current = marker.empty() && (!folder.is_fenced() || migration.phase != state::Migration::Phase::none);
  else if (!marker.empty())
    is_current = folder.is_fenced() || marker == checksum;
  if (is_current) return {};
  return fail(
      Errc::einval,
      "nothing was changed: {} is out of date, because the cluster has changed controllers since it was written",
      rollback.data_dir);
}

Result<void> adopt_slurms_jobs(state::ClusterState& state, const StateFolder& folder, const conf::Config& config) {
  FLURM_TRY(handover::Import import, read_import(folder, state, config, handover::Part::all));
  if (!import.obstacles.empty()) return fail(Errc::einval, "nothing was changed: {}", some_of(import.obstacles));
  state.migration.phase = state::Migration::Phase::adopting;
  import.commands.emplace_back(state::SetMigration{after_phase(state.migration)});
  return apply_all(state, std::move(import.commands), io::now());
}

Result<void> write_offline(Replayed& replayed, const OfflineRollback& rollback, const conf::Config& config) {
  const StateFolder folder(config.state_save_location);
  state::Migration& migration = replayed.state.migration;
  if (!rollback.release.empty() || migration.slurm_protocol == 0) {
    FLURM_TRY(migration.slurm_protocol, protocol_of_release(rollback.release));
  }
  if (migration.beside_slurm()) FLURM_TRY_VOID(adopt_slurms_jobs(replayed.state, folder, config));
  while (access(folder.kept_folder(migration).c_str(), F_OK) == 0) ++migration.revision;
  FLURM_TRY_VOID(write_files(folder, replayed.state, config, replayed.index));
  unlink(expected_file(folder).c_str());
  FLURM_TRY(const std::string checksum, job_state_checksum(folder));
  for (const std::string& name : rollback.controllers)
    FLURM_TRY_VOID(exec::replace_file(offline_marker(folder, name), checksum, 0600));
  FLURM_TRY_VOID(folder.sync());
  return folder.set_fence(false, config.cluster_name);
}

}  // namespace

Result<std::string> roll_back_offline(const OfflineRollback& rollback, const conf::Config& config) {
  if (!replog::directory_owner(rollback.data_dir))
    return fail(Errc::einval, "{} is not a controller's data directory: correct RaDataDir, or restore a backup first",
                rollback.data_dir);
  FLURM_TRY(const auto directory, replog::open_folder(rollback.data_dir, wal::Access::change));
  FLURM_TRY(const auto lock, directory->lock());
  if (lock_holder(config.slurmctld_pidfile))
    return fail(Errc::einval, "nothing was changed: slurmctld is running; stop it first");
  FLURM_TRY(Replayed replayed,
            replay_directory(rollback.data_dir, rollback.last_index != 0 ? rollback.last_index : kInfinite64));
  const state::ClusterState& state = replayed.state;
  if (state.settings.cluster_name != config.cluster_name)
    return fail(Errc::einval, "{} has the state of cluster '{}', but slurm.conf has ClusterName={}", rollback.data_dir,
                state.settings.cluster_name, config.cluster_name);
  const StateFolder folder(config.state_save_location);
  FLURM_TRY_VOID(check_up_to_date(state.migration, folder, rollback));
  FLURM_TRY_VOID(write_offline(replayed, rollback, config));
  return fmt::format("wrote {} for Slurm {} as of log entry {}; the previous files and FLURM's state are saved in {}{}",
                     count_text(state.jobs.size(), "job"), wire::release_name(state.migration.slurm_protocol),
                     replayed.index, folder.kept_folder(state.migration),
                     state.settings.accounting ? fmt::format("\n{}", kExportHint) : "");
}

Result<void> check_not_rolled_back(const conf::Config& config, const std::string& controller,
                                   const std::string& data_dir) {
  const std::string marker = offline_marker(StateFolder(config.state_save_location), controller);
  if (access(marker.c_str(), F_OK) != 0) return {};
  if (replog::directory_owner(data_dir))
    return fail(Errc::einval,
                "this cluster was rolled back to Slurm offline, so {} is out of date: move it aside on every "
                "controller, then migrate again",
                data_dir);
  unlink(marker.c_str());
  return {};
}

}  // namespace flurm::migrate
