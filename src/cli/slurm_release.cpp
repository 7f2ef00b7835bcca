// cli/slurm_release.cpp — see slurm_release.hpp.
#include "cli/slurm_release.hpp"

#include <filesystem>
#include "base/slurm_releases.hpp"
#include "cli/processes.hpp"
#include "exec/program.hpp"

namespace flurm::cli {
namespace {

bool is_flurmctld(const std::string& program) {
  std::error_code error;
  return std::filesystem::canonical(program, error).filename() == "flurmctld";
}

}  // namespace

std::string release_of_program(const std::string& program, const std::vector<std::string>& environment) {
  std::error_code error;
  if (!std::filesystem::exists(program, error) || is_flurmctld(program)) return "";
  const std::string version = exec::try_program(program, {"-V"}, environment).value_or("");
  for (const std::uint16_t each : wire::kVersions)
    if (version.contains(fmt::format(" {}.", wire::release_name(each)))) return std::string(wire::release_name(each));
  return "";
}

Result<std::string> release_to_write(const MigrateOptions& options, const std::string& recorded) {
  if (options.force) return options.release;
  const std::string started = options.start.substr(0, options.start.find(' '));
  const bool is_named = started.ends_with("/slurmctld");
  const std::string program = is_named ? started : find_program("slurmctld", "").value_or("");
  std::string installed = release_of_program(program, exec::environment_and({}));
  if (installed.empty()) return options.release;
  if (!options.release.empty() && options.release != installed)
    return fail(Errc::einval,
                "nothing was changed: {} is Slurm {}, not {}. If --start runs another slurmctld, add --force", program,
                installed, options.release);
  if (options.release.empty() && !options.start.empty() && !is_named && !recorded.empty() && installed != recorded)
    return fail(Errc::einval,
                "nothing was changed: the cluster ran Slurm {}, but {} is {}. Specify the release that --start runs "
                "with --release",
                recorded, program, installed);
  return installed;
}

Result<void> check_slurmctld(const MigrateOptions& options) {
  const Result<std::string> program =
      find_program("slurmctld", "nothing was changed. Specify the command that starts it with --start");
  if (!program && options.start.empty()) return fail(program.error());
  const bool starts_it = options.start.empty() || (options.start.starts_with("systemctl ") && !options.force);
  if (program && starts_it && is_flurmctld(*program))
    return fail(Errc::einval,
                "nothing was changed: {} is a link to flurmctld. Remove it (the package flurmctld-compat) and install "
                "Slurm's slurmctld, or specify that program with --start",
                *program);
  return {};
}

}  // namespace flurm::cli
