// migrate/empty_start.cpp — see empty_start.hpp.
#include "migrate/empty_start.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>

#include "migrate/state_folder.hpp"
#include "model/job_state.hpp"
#include "replicated_log/directory.hpp"
#include "state_files/files.hpp"

namespace flurm::migrate {
namespace {

Result<std::ptrdiff_t> count_unfinished_jobs(const StateFolder& directory) {
  FLURM_TRY(const std::optional<std::string> bytes, directory.read_job_state());
  if (!bytes) return 0;
  FLURM_TRY(const auto file, slurmstate::read<slurmstate::JobFile>(*bytes));
  return std::ranges::count_if(
      file.jobs, [](const slurmstate::Job& job) { return !model::JobState::from_number(job.job_state).finished(); });
}

using FileTime = std::filesystem::file_time_type;

/// Of the newest file of `directory` that is `meant`.
std::optional<FileTime> last_write_in(const std::string& directory, bool (*meant)(const std::string& name)) {
  std::optional<FileTime> last;
  std::error_code error, gone;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    if (meant(at->path().filename())) last = std::max(last, std::optional(at->last_write_time(gone)));
  return last;
}

Result<void> check_older_state(const std::string& state_save_location, const std::string& data_dir, FileTime written) {
  const StateFolder directory(state_save_location);
  const auto is_job_state = [](const std::string& name) { return name == "job_state" || name == "job_state.old"; };
  if (directory.is_fenced() || last_write_in(state_save_location, is_job_state) <= written) return {};
  if (count_unfinished_jobs(directory) == 0) return {};
  return fail(Errc::einval,
              "refusing to start: slurmctld has run since {} was last written, and StateSaveLocation {} has unfinished "
              "Slurm jobs. To keep them, move that data directory aside and run 'flurm migrate take-over'. To discard "
              "them and kill those that are running, start flurmctld once with -c",
              data_dir, state_save_location);
}

}  // namespace

Result<void> check_slurms_jobs(const std::string& state_save_location,
                               const std::vector<std::string>& log_directories) {
  const auto is_of_log = [](const std::string& name) { return name == replog::kMarker || wal::is_log_file(name); };
  std::optional<FileTime> written;
  for (const std::string& each : log_directories)
    if (replog::directory_owner(each)) written = std::max(written, last_write_in(each, is_of_log));
  if (written) return check_older_state(state_save_location, log_directories.front(), *written);

  const StateFolder directory(state_save_location);
  const Result<std::ptrdiff_t> unfinished = count_unfinished_jobs(directory);
  if (unfinished && *unfinished == 0) return {};
  const std::string found =
      unfinished ? fmt::format("has {} unfinished Slurm job{}", *unfinished, *unfinished == 1 ? "" : "s")
                 : fmt::format("may have unfinished Slurm jobs, but cannot be read ({})", unfinished.error().text);
  const char* keep = directory.is_fenced() ? "'flurm migrate take-over' has already moved them to FLURM: to keep them, "
                                             "correct RaDataDir or restore a backup"
                     : unfinished          ? "To keep them, run 'flurm migrate take-over'"
                                           : "To keep them, fix that and run 'flurm migrate take-over'";
  return fail(Errc::einval,
              "refusing to start with an empty state: StateSaveLocation {} {}. {}. To discard them and kill those "
              "that are running, start flurmctld once with -c",
              state_save_location, found, keep);
}

}  // namespace flurm::migrate
