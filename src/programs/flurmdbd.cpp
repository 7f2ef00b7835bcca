// programs/flurmdbd.cpp — the accounting daemon.
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string_view>

#include "base/slurm_releases.hpp"
#include "daemon/begin.hpp"
#include "daemon/notify.hpp"
#include "daemon/options.hpp"
#include "dbd/import.hpp"
#include "dbd/service.hpp"
#include "fmt/format.h"
#include "version/version.hpp"

namespace {

constexpr const char* kUsage =
    "Usage: flurmdbd [OPTIONS]\n"
    "       flurmdbd import --from-slurmdbd FILE [-f FILE]\n";
constexpr const char* kImport =
    "\nimport copies the database of slurmdbd into an empty flurmdbd database. --from-slurmdbd names the\n"
    "slurmdbd.conf of the source. Stop both daemons first. To resume an interrupted import, run it again.\n";

std::string default_config() {
  const std::string path = flurm::daemon::slurm_conf_from_environment();
  const std::size_t slash = path.rfind('/');
  return (slash == path.npos ? std::string("/etc/slurm") : path.substr(0, slash)) + "/slurmdbd.conf";
}

/// Every option of slurmdbd 22.05 to 26.05, and ours.
flurm::daemon::CommandLine command_line(flurm::dbd::ServiceOptions& options, bool& tell_schema) {
  using Value = flurm::daemon::Option::Value;
  flurm::daemon::CommandLine line{.program = "flurmdbd",
                                  .version = fmt::format("slurm {}", flurm::wire::slurm_version()),
                                  .build = std::string(flurm::version_with_commit()),
                                  .usage = kUsage,
                                  .more = kImport,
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
       {.letter = 'u',
        .help = "print the database schema version and exit, with status 1 if the next start will change it",
        .act = [&](const std::string&) { tell_schema = true; }}});
  return line;
}

int import(int argc, char** argv) {
  flurm::dbd::ImportOptions options{.from = {}, .config_file = default_config()};
  for (int i = 2; i < argc; i += 2) {
    const std::string_view option = argv[i];
    if (i + 1 == argc || (option != "--from-slurmdbd" && option != "-f")) {
      std::fprintf(stderr, "%s%s", kUsage, kImport);
      return 1;
    }
    (option == "-f" ? options.config_file : options.from) = argv[i + 1];
  }
  if (options.from.empty()) {
    std::fprintf(stderr, "%s%s", kUsage, kImport);
    return 1;
  }
  const auto report = flurm::dbd::import_from_slurmdbd(options);
  if (!report) {
    std::fprintf(stderr, "flurmdbd: %s\n", report.error().text.c_str());
    return 1;
  }
  for (const auto& [what, count] : *report)
    std::printf("%-22s %llu\n", what.c_str(), static_cast<unsigned long long>(count));
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::string_view(argv[1]) == "import") return import(argc, argv);
  flurm::daemon::take_notify_socket();
  flurm::dbd::ServiceOptions options;
  options.config_file = default_config();
  bool tell_schema = false;
  if (const auto status = flurm::daemon::parse(command_line(options, tell_schema), argc, argv)) return *status;
  options.config_file = std::filesystem::absolute(options.config_file).string();
  if (tell_schema) {
    const auto news = flurm::dbd::tell_schema(options);
    std::fprintf(news ? stdout : stderr, "%s\n", news ? news->text.c_str() : news.error().text.c_str());
    return news && !news->changes ? 0 : 1;
  }
  const auto done = flurm::dbd::run_service(options);
  return done ? 0 : flurm::daemon::failed("flurmdbd", "dbd.failed", done.error());
}
