// programs/flurmctld.cpp — the controller daemon.
#include <malloc.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/slurm_releases.hpp"
#include "ctld/service.hpp"
#include "ctld/watchdog_process.hpp"
#include "daemon/begin.hpp"
#include "daemon/notify.hpp"
#include "daemon/options.hpp"
#include "fmt/format.h"
#include "version/version.hpp"

namespace {

std::string default_config() {
  const std::string path = flurm::daemon::slurm_conf_from_environment();
  return path.empty() ? "/etc/slurm/slurm.conf" : path;
}

/// Every option of slurmctld 22.05 to 26.05, and ours.
flurm::daemon::CommandLine command_line(flurm::ctld::ServiceOptions& options, bool& check) {
  using Value = flurm::daemon::Option::Value;
  flurm::daemon::CommandLine line{.program = "flurmctld",
                                  .version = fmt::format("slurm {}", flurm::wire::slurm_version()),
                                  .build = std::string(flurm::version_with_commit()),
                                  .usage = "Usage: flurmctld [OPTIONS]\n",
                                  .more = {},
                                  .options = flurm::daemon::options_of(options.manner)};
  line.options.insert(
      line.options.end(),
      {{.letter = 'c',
        .help = "clear all state: discard all jobs, including those left by Slurm, and reset nodes",
        .act = [&](const std::string&) { options.clear_state = true; }},
       {.letter = 'd',
        .help = "run in the background (default)",
        .act = [&](const std::string&) { options.manner.foreground = options.manner.to_stderr = false; }},
       {.letter = 'f',
        .takes = Value::needed,
        .value = "FILE",
        .help = "read this slurm.conf (default: $SLURM_CONF, $FLURM_CONFIG_FILE, /etc/slurm/slurm.conf)",
        .act = [&](const std::string& file) { options.config_file = file; }},
       {.letter = 'i', .help = "ignored: flurmctld never skips corrupt state"},
       {.letter = 'r',
        .help = "recover the previous state (default)",
        .act = [&](const std::string&) { options.clear_state = false; }},
       {.letter = 'R',
        .takes = Value::file,
        .value = "FILE",
        .help = "restore the backup FILE to the data directory and exit (see 'flurm backup');\n"
                "without FILE, also recover the partitions and SuspendExc settings that scontrol changed",
        .act =
            [&](const std::string& file) {
              options.restore_file = file;
              options.keeps_updates = file.empty();
              options.clear_state = false;
            }},
       {.name = "dry-run",
        .help = "with -R FILE: only print what the restore would do",
        .act = [&](const std::string&) { options.dry_run = true; }},
       {.name = "next-job-id",
        .takes = Value::needed,
        .value = "ID",
        .help = "with -R FILE: the next job ID to issue",
        .act = [&](const std::string& value) { options.next_job_id = value; }},
       {.name = "no-hold",
        .help = "with -R FILE: do not hold jobs that may have run since the backup",
        .act = [&](const std::string&) { options.holds = false; }},
       {.name = "roll-back",
        .takes = Value::needed,
        .value = "RELEASE",
        .help = "write Slurm's state files and exit; see 'flurm migrate roll-back --offline'",
        .act = [&](const std::string& value) { options.roll_back = value; }},
       {.name = "index",
        .takes = Value::needed,
        .value = "N",
        .help = "with --roll-back: ignore the log entries after this one",
        .act = [&](const std::string& value) { options.last_index = value; }},
       {.name = "shadow",
        .help = "start a new controller in shadow mode beside a running slurmctld; see 'flurm migrate'",
        .act = [&](const std::string&) { options.shadow = true; }},
       {.name = "check-migration",
        .help = "run the checks of 'flurm migrate check' and exit",
        .act = [&](const std::string&) { options.checks_migration = true; }},
       {.letter = 'T',
        .help = "check the configuration, print the version and newest supported state format, and exit",
        .act = [&](const std::string&) { check = true; }}});
  return line;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 1 && std::string_view(argv[0]) == flurm::ctld::kWatchdogName) return flurm::ctld::run_watchdog();
  // Jobs are made on the loop's thread and on those that decode, and live long: what each thread keeps to itself of
  // what others could use adds up to a third. Few of them allocate at the same time.
  (void)mallopt(M_ARENA_MAX, 1);
  // Snapshots and long answers are given back to the system, and not kept as holes between what lives long.
  (void)mallopt(M_MMAP_THRESHOLD, 1 << 20);
  flurm::daemon::take_notify_socket();
  flurm::ctld::ServiceOptions options;
  options.config_file = default_config();
  bool check = false;
  if (const auto status = flurm::daemon::parse(command_line(options, check), argc, argv)) return *status;
  options.config_file = std::filesystem::absolute(options.config_file).string();
  if (check) {
    const auto facts = flurm::ctld::check_service(options);
    std::fprintf(facts ? stdout : stderr, "%s\n", facts ? facts->c_str() : facts.error().text.c_str());
    return facts ? 0 : 1;
  }
  const auto done = flurm::ctld::run_service(options);
  return done ? 0 : flurm::daemon::failed("flurmctld", "ctld.failed", done.error());
}
