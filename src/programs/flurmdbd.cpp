// programs/flurmdbd.cpp — the accounting daemon.
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string_view>

#include "base/slurm_releases.hpp"
#include "base/plural.hpp"
#include "daemon/begin.hpp"
#include "daemon/notify.hpp"
#include "daemon/options.hpp"
#include "dbd/backup.hpp"
#include "dbd/export/export.hpp"
#include "dbd/import.hpp"
#include "dbd/service.hpp"
#include "fmt/format.h"
#include "version/version.hpp"

namespace {

constexpr const char* kUsage =
    "Usage: flurmdbd [OPTIONS]\n"
    "       flurmdbd import --from-slurmdbd FILE [-f FILE]\n"
    "       flurmdbd export --to-slurmdbd FILE [-f FILE] [--force]\n"
    "       flurmdbd backup --to FILE [-f FILE]\n";
constexpr const char* kCommands =
    "\nimport copies the database of slurmdbd into an empty flurmdbd database. --from-slurmdbd names the\n"
    "slurmdbd.conf of the source. Stop both daemons first. To resume an interrupted import, run it again.\n"
    "\nexport sends a running slurmdbd what it lacks. --to-slurmdbd names its slurmdbd.conf. Stop flurmdbd and\n"
    "the controllers first. --force also undoes changes that were made in slurmdbd.\n"
    "\nbackup copies an SQLite database, also while flurmdbd is running.\n";

std::string default_config() {
  const std::string path = flurm::daemon::slurm_conf_from_environment();
  const std::size_t slash = path.rfind('/');
  return (slash == path.npos ? std::string("/etc/slurm") : path.substr(0, slash)) + "/slurmdbd.conf";
}

/// Every option of slurmdbd 22.05 to 26.05, and ours.
flurm::daemon::CommandLine command_line(flurm::dbd::ServiceOptions& options, bool& tell_schema, bool& checks,
                                        std::string& unit) {
  using Value = flurm::daemon::Option::Value;
  flurm::daemon::CommandLine line{.program = "flurmdbd",
                                  .version = fmt::format("slurm {}", flurm::wire::slurm_version()),
                                  .build = std::string(flurm::version_with_commit()),
                                  .usage = kUsage,
                                  .more = kCommands,
                                  .options = flurm::daemon::options_of(options.manner)};
  line.options.insert(
      line.options.end(),
      {{.letter = 'f',
        .takes = Value::needed,
        .value = "FILE",
        .help = "read this slurmdbd.conf (default: beside $SLURM_CONF or $FLURM_CONFIG_FILE, or in /etc/slurm)",
        .act = [&](const std::string& file) { options.config_file = file; }},
       {.letter = 'R',
        .takes = Value::attached,
        .value = "CLUSTER",
        .help = "ignored: flurmdbd has no lft and rgt values of associations to reset"},
       {.letter = 'T',
        .help = "check the configuration and exit",
        .act = [&](const std::string&) { checks = true; }},
       {.letter = 'u',
        .help = "print the database schema version and exit, with status 1 if the next start will change it",
        .act = [&](const std::string&) { tell_schema = true; }},
       {.name = "prepare-unit",
        .takes = Value::needed,
        .value = "UNIT",
        .help = "for ExecStartPre: create the daemon's files, fit the unit's sandbox to them, and exit",
        .act = [&](const std::string& name) { unit = name; }}});
  return line;
}

struct CommandOptions {
  std::string file, config_file = default_config();
  bool force = false;
};

flurm::Result<void> run_import(const CommandOptions& options) {
  FLURM_TRY(const auto report, flurm::dbd::import_from_slurmdbd({options.file, options.config_file}));
  for (const auto& [what, count] : report) fmt::print("{:<22} {}\n", what, count);
  fmt::print(stderr, "Keep slurmdbd's database. Before you return to it, run 'flurmdbd export'.\n");
  return {};
}

flurm::Result<void> run_export(const CommandOptions& options) {
  FLURM_TRY(const auto report, flurm::dbd::export_to_slurmdbd({options.file, options.config_file, options.force}));
  for (const auto& [what, count] : report.counts) fmt::print("{:<22} {}\n", what, count);
  for (const std::string& each : report.failures) fmt::print(stderr, "flurmdbd: {}\n", each);
  if (report.failures.empty()) return {};
  return flurm::fail(flurm::Errc::error, "{}; everything else was exported",
                     flurm::count_text(report.failures.size(), "problem"));
}

flurm::Result<void> run_backup(const CommandOptions& options) {
  FLURM_TRY_VOID(flurm::dbd::back_up_database(options.config_file, options.file));
  fmt::print("{}: accounting database, intact\n", options.file);
  return {};
}

struct Subcommand {
  std::string_view name, file_option;
  flurm::Result<void> (*run)(const CommandOptions&);
};
constexpr Subcommand kSubcommands[] = {
    {"import", "--from-slurmdbd", run_import}, {"export", "--to-slurmdbd", run_export}, {"backup", "--to", run_backup}};

int run_subcommand(const Subcommand& command, int argc, char** argv) {
  CommandOptions options;
  bool is_valid = true;
  for (int i = 2; i < argc && is_valid; ++i) {
    const std::string_view option = argv[i];
    if (option == "--force" && command.run == run_export)
      options.force = true;
    else if (i + 1 < argc && (option == "-f" || option == command.file_option))
      (option == "-f" ? options.config_file : options.file) = argv[++i];
    else
      is_valid = false;
  }
  if (!is_valid || options.file.empty()) {
    std::fprintf(stderr, "%s%s", kUsage, kCommands);
    return 1;
  }
  const flurm::Result<void> done = command.run(options);
  if (!done) std::fprintf(stderr, "flurmdbd: %s\n", done.error().text.c_str());
  return done ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  for (const Subcommand& command : kSubcommands)
    if (argc > 1 && argv[1] == command.name) return run_subcommand(command, argc, argv);
  flurm::daemon::take_notify_socket();
  flurm::dbd::ServiceOptions options;
  options.config_file = default_config();
  bool tell_schema = false, checks = false;
  std::string unit;
  if (const auto status = flurm::daemon::parse(command_line(options, tell_schema, checks, unit), argc, argv))
    return *status;
  options.config_file = std::filesystem::absolute(options.config_file).string();
  if (checks) {
    const auto checked = flurm::dbd::check_service(options);
    if (!checked) std::fprintf(stderr, "flurmdbd: %s\n", checked.error().text.c_str());
    return checked ? 0 : 1;
  }
  if (tell_schema) {
    const auto news = flurm::dbd::tell_schema(options);
    std::fprintf(news ? stdout : stderr, "%s\n", news ? news->text.c_str() : news.error().text.c_str());
    return news && !news->changes ? 0 : 1;
  }
  const auto done = unit.empty() ? flurm::dbd::run_service(options) : flurm::dbd::prepare_unit(options, unit);
  return done ? 0 : flurm::daemon::failed("flurmdbd", "dbd.failed", done.error());
}
