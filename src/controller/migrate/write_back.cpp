// migrate/write_back.cpp — see write_back.hpp.
#include "migrate/write_back.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>
#include <cstring>
#include <filesystem>
#include "base/crc32c.hpp"
#include "exec/fd.hpp"
#include "migrate/orders.hpp"
#include "replicated_log/backup.hpp"

namespace flurm::migrate {

std::string expected_file(const StateFolder& folder) { return folder.own_folder() + "/expected-jobs"; }

Result<std::string> job_state_checksum(const StateFolder& folder) {
  FLURM_TRY(const std::optional<std::string> bytes, folder.read_job_state());
  return std::to_string(crc32c(bytes.value_or("")));
}

Result<void> write_files(const StateFolder& folder, const state::ClusterState& state, const conf::Config& config,
                         std::uint64_t index) {
  const std::string kept = folder.kept_folder(state.migration);
  // A leader that was replaced meanwhile may still be at it, and must not write under a slurmctld that runs already.
  const exec::Fd lock(open((config.state_save_location + "/flurm.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || flock(lock.get(), LOCK_EX) != 0)
    return fail(Errc::io, "{}/flurm.lock: {}", config.state_save_location, std::strerror(errno));
  const std::string written = kept + "/written";
  if (access(written.c_str(), F_OK) == 0) return {};
  FLURM_TRY_VOID(folder.set_fence(true, config.cluster_name));
  FLURM_TRY_VOID(folder.keep_in(kept));
  FLURM_TRY(const handover::Files former, StateFolder(kept).read(false));
  FLURM_TRY(const handover::Files files, handover::write_slurm(state, config, state.migration.slurm_protocol, former));
  state::ClusterState serving = state;
  serving.migration = after_failure(state.migration, "");
  const std::string backup = replog::seal_backup({.cluster = state.settings.cluster_name,
                                                  .format = state.format,
                                                  .index = index,
                                                  .time = state.now,
                                                  .state = state::save(serving)});
  FLURM_TRY_VOID(exec::replace_file(kept + "/flurm.backup", backup, 0600));
  std::string expected;
  state.jobs.for_each([&](std::uint64_t id, const auto& job) {
    const bool is_revocable = job->fed && job->state.pending() && model::origin_of(job->id) != state.federation.self;
    if (!job->state.ended() && !is_revocable) expected += fmt::format("{}\n", id);
    return true;
  });
  FLURM_TRY_VOID(exec::replace_file(expected_file(folder), expected, 0600));
  FLURM_TRY_VOID(folder.replace(files));
  FLURM_TRY(const std::string checksum, job_state_checksum(folder));
  return exec::replace_file(written, checksum, 0600);
}

Result<void> undo_downgrade(const StateFolder& folder, const conf::Config& config) {
  constexpr std::size_t kSavedStateMax = std::size_t{8} << 30;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder.own_folder(), error), end; !error && at != end;
       at.increment(error)) {
    const StateFolder kept(at->path());
    const std::uint16_t protocol = kept.protocol().value_or(0);
    if (protocol <= folder.protocol().value_or(protocol) ||
        job_state_checksum(folder) != exec::read_small_file(at->path() / "written"))
      continue;
    FLURM_TRY(const std::string bytes, exec::read_file(at->path() / "flurm.backup", kSavedStateMax));
    FLURM_TRY(const replog::Backup backup, replog::open_backup(bytes));
    FLURM_TRY(const state::ClusterState state, state::load(backup.state));
    FLURM_TRY(const handover::Files former, kept.read(false));
    FLURM_TRY(const handover::Files files, handover::write_slurm(state, config, protocol, former));
    return folder.replace(files);
  }
  return {};
}

}  // namespace flurm::migrate
