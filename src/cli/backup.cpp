// cli/backup.cpp — see backup.hpp.
#include "cli/backup.hpp"

#include <cstdio>
#include <cstdlib>

#include "base/time_zone.hpp"
#include "cli/control.hpp"
#include "cli/history.hpp"
#include "cli/local.hpp"
#include "cli/processes.hpp"
#include "cli/run_program.hpp"
#include "exec/fd.hpp"
#include "exec/new_file.hpp"
#include "replicated_log/backup.hpp"
#include "state/cluster_state.hpp"

namespace flurm::cli {
namespace {

/// What a backup holds, in lines for people. Errors: corrupt.
Result<std::string> described(std::string_view bytes) {
  FLURM_TRY(const replog::Backup backup, replog::open_backup(bytes));
  FLURM_TRY(const state::ClusterState state, state::load(backup.state));
  const std::size_t ended = state.jobs.size() - state.pending.size() - state.active.size();
  return fmt::format(
      "cluster {}, state at log entry {} of {} (format {})\n"
      "{} jobs: {} pending, {} running or completing, {} finished; next job ID {}\n"
      "{} nodes, {} partitions; {}\n",
      backup.cluster, backup.index, kLocalZone.text(backup.time), backup.format, state.jobs.size(), state.pending.size(),
      state.active.size(), ended, state.next_job_id, state.nodes.size(), state.partitions.size(),
      state.drain.on ? state.drain.text() : "job submission is enabled");
}

/// Runs flurmctld -R as one controller would run; it writes to our standard output and error.
Result<void> restore_one(const std::string& program, const std::string& slurm_conf, const BackupOptions& options,
                         const Environment& environment) {
  for (const auto& [name, value] : environment) setenv(name.c_str(), value.c_str(), 1);
  std::vector<std::string> command{program, "-f", slurm_conf, "-R", options.file, "--next-job-id", options.next_job_id};
  if (options.dry_run) command.emplace_back("--dry-run");
  if (options.no_hold) command.emplace_back("--no-hold");
  if (run_to_end(command)) return {};
  return fail(Errc::error, "the backup was not restored: see the error above");
}

}  // namespace

Result<void> backup_create(const BackupOptions& options) {
  FLURM_TRY(const Site site, find_site(options.local_dir));
  FLURM_TRY(const std::string bytes,
            order(site, "/api/backup", {{"replaces_older", options.replaces_older ? "true" : "false"}}, kBackupMax));
  FLURM_TRY(const std::string text, described(bytes));
  FLURM_TRY(exec::NewFile file, exec::NewFile::replacing(options.file, 0600));
  FLURM_TRY_VOID(file.write(bytes));
  FLURM_TRY_VOID(file.commit_durably());
  // The backup is good even if this fails, as it does with controllers before 0.5.0.
  std::ignore = order(site, "/api/backup/written", {});
  std::printf("%s: %zu bytes\n%s", options.file.c_str(), bytes.size(), text.c_str());
  return {};
}

Result<void> backup_verify(const BackupOptions& options) {
  FLURM_TRY(const std::string bytes, exec::read_file(options.file, kBackupMax));
  const auto text = described(bytes);
  if (!text) return fail(text.error().code, "{}: {}", options.file, text.error().text);
  std::printf("%s: %zu bytes, intact\n%s", options.file.c_str(), bytes.size(), text->c_str());
  return {};
}

Result<void> backup_restore(const BackupOptions& options) {
  FLURM_TRY(const std::string slurm_conf, slurm_conf_path(options.local_dir));
  FLURM_TRY(const std::string program, find_program("flurmctld", "run this command on a controller host"));
  if (options.local_dir.empty()) return restore_one(program, slurm_conf, options, {});
  FLURM_TRY(const std::vector<Environment> controllers, stopped_controllers(options.local_dir));
  for (const Environment& environment : controllers) {
    FLURM_TRY_VOID(restore_one(program, slurm_conf, options, environment));
  }
  return {};
}

}  // namespace flurm::cli
