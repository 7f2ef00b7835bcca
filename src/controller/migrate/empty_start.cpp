// migrate/empty_start.cpp — see empty_start.hpp.
#include "migrate/empty_start.hpp"

#include <algorithm>

#include "migrate/state_folder.hpp"
#include "model/job_state.hpp"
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

}  // namespace

Result<void> check_empty_start(const std::string& state_save_location) {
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
