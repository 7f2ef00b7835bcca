// cli/support_bundle.cpp — see support_bundle.hpp.
#include "cli/support_bundle.hpp"

#include <fcntl.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <deque>
#include <filesystem>
#include <fstream>
#include <map>
#include "cli/control.hpp"
#include "cli/history.hpp"
#include "cli/redaction.hpp"
#include "exec/fd.hpp"
#include "exec/program.hpp"
#include "fmt/ranges.h"
#include "replicated_log/directory.hpp"
#include "replicated_log/history.hpp"
#include "state/command.hpp"
#include "version/version.hpp"

namespace flurm::cli {
namespace {

namespace fs = std::filesystem;

/// Whole lines from the end of a file.
Result<std::string> read_tail(const fs::path& path) {
  constexpr std::uintmax_t kTailBytes = std::uintmax_t{4} << 20;
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  if (error) return fail(Errc::io, "{}: {}", path.string(), error.message());
  std::string text(std::min(size, kTailBytes), '\0');
  std::ifstream file(path);
  if (!file.seekg(static_cast<std::streamoff>(size - text.size())).read(text.data(), std::ssize(text)))
    return fail(Errc::io, "{}: {}", path.string(), std::strerror(errno));
  return size > kTailBytes ? text.erase(0, text.find('\n')) : text;
}

/// The arguments are $1, $2, …
Result<std::string> run_shell(const std::string& command, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {"-c", command, "sh"});
  return exec::try_program("/bin/sh", arguments, exec::environment_and({}));
}

/// Index, time and command name, but no contents.
Result<std::string> recent_entries(const std::string& data_dir) {
  constexpr std::size_t kEntriesMax = 1000;
  std::deque<std::string> lines;
  FLURM_TRY_VOID(
      replog::read_entries(data_dir, std::nullopt, [&](std::uint64_t index, std::string_view bytes) -> Result<bool> {
        const Result<state::Entry> entry = state::decode(bytes);
        lines.push_back(entry
                            ? fmt::format("{} {} {}", index, time_text(entry->now), state::command_name(entry->command))
                            : fmt::format("{} cannot be decoded", index));
        if (lines.size() > kEntriesMax) lines.pop_front();
        return true;
      }));
  return fmt::to_string(fmt::join(lines, "\n"));
}

class Bundle {
 public:
  Bundle(std::string local_dir, fs::path staging) : local_dir_(std::move(local_dir)), staging_(std::move(staging)) {}

  Result<void> collect() {
    FLURM_TRY(const fs::path slurm_conf, slurm_conf_path(local_dir_));
    const conf::Config config = load_slurm_conf(local_dir_).value_or(conf::Config{});
    const conf::FlurmConf flurm_conf = load_flurm_conf(local_dir_).value_or(conf::FlurmConf{});
    redactor_.add_secret(flurm_conf.cookie);
    add_versions();
    add_configuration(slurm_conf);
    add_status();
    add_logs(config, flurm_conf);
    add_data_dir(flurm_conf.ra_data_dir);
    for (const conf::ControllerHost& host : config.controllers)
      add_data_dir(config.state_save_location + "/flurm." + host.name);
    for (const auto& [name, text] : files_)
      FLURM_TRY_VOID(exec::replace_file(staging_ / name, redactor_.scrub(text), 0600));
    return {};
  }
  bool is_complete() const { return !files_.contains(kMissing); }

 private:
  static constexpr const char* kMissing = "missing.txt";

  void add(const std::string& name, const Result<std::string>& text) {
    if (text)
      files_[name] += *text + "\n";
    else
      files_[kMissing] += fmt::format("{}: {}\n", name, text.error().text);
  }
  static bool is_absent(const fs::path& path) { return access(path.c_str(), F_OK) != 0 && errno == ENOENT; }

  void add_versions() {
    utsname system{};
    uname(&system);
    add("versions.txt", fmt::format("{}\n{} {} {} {}\n{}", version_with_commit(), system.sysname, system.nodename,
                                    system.release, system.machine, exec::read_small_file("/etc/os-release")));
  }

  /// Only known files, because keys and scripts are in the same directory.
  void add_configuration(const fs::path& slurm_conf) {
    add_settings(slurm_conf);
    for (const std::string name : {"flurm", "slurmdbd", "gres", "cgroup", "topology", "acct_gather", "job_container",
                                   "oci", "mpi", "helpers", "burst_buffer"})
      if (const fs::path path = slurm_conf.parent_path() / (name + ".conf"); !is_absent(path)) add_settings(path);
    for (const char* name : {"topology.yaml", "namespace.yaml"})
      if (const fs::path path = slurm_conf.parent_path() / name; !is_absent(path)) add(name, read_conf(path));
  }

  void add_settings(const fs::path& path) {
    const Result<std::string> text = read_conf(path);
    if (!text) return add(path.filename(), text);
    std::vector<conf::Diagnostic> problems;
    const std::vector<conf::Line> lines = conf::read_lines(*text, path, read_conf, problems).lines;
    add(path.filename(), redactor_.configuration(lines));
    if (!problems.empty()) add(path.filename(), fail(Errc::einval, "{} line(s) could not be parsed", problems.size()));
    for (const conf::Line& line : lines)
      if (conf::lower(line.pairs.front().key).ends_with("logfile")) logs_.emplace(line.pairs.front().value);
  }

  void add_status() {
    const Result<Site> site = find_site(local_dir_);
    if (!site) return add("status.txt", fail(site.error()));
    for (std::size_t i = 0; i < site->hosts.size(); ++i) {
      Site one = *site;
      one.hosts = {site->hosts[i]};
      for (const std::string path : {"/health", "/api/versions", "/api/cluster/status", "/metrics", "/api/inspect"}) {
        const Result<std::string> page = read_page(one, path, "?format=text", path == "/api/inspect");
        add(fmt::format("status-{}.txt", site->names[i]), page);
        if (!page && page.error().code == Errc::communications_connection) break;
      }
    }
  }

  void add_logs(const conf::Config& config, const conf::FlurmConf& flurm_conf) {
    constexpr std::size_t kNodeLogsMax = 8;  // on a shared file system, all nodes' logs are visible
    std::set<fs::path> node_logs;
    for (const conf::NodeDef& node : config.nodes)
      if (const fs::path path = conf::expand_node_path(config.slurmd_logfile, node);
          node_logs.size() < kNodeLogsMax && !is_absent(path))
        node_logs.insert(path);
    logs_.merge(node_logs);
    for (const fs::path& directory : {fs::path(flurm_conf.log_dir), fs::path(config.slurmctld_logfile).parent_path()})
      if (!directory.empty())
        logs_.insert({directory / "flurmctld.log", directory / "flurmnd.log", directory / "flurmdbd.log"});
    for (const fs::path& path : logs_)
      if (!is_absent(path)) add(path.filename(), read_tail(path));
    if (!local_dir_.empty() || is_absent("/run/systemd/journal")) return;
    const fs::path journal = staging_ / "journal.log";
    const auto written =
        run_shell(R"(journalctl -n 20000 -o short-iso -t flurmctld -t flurmnd -t flurmdbd >"$1")", {journal});
    add("journal.log", written ? read_tail(journal) : written);
    unlink(journal.c_str());
  }

  void add_data_dir(const fs::path& directory) {
    if (is_absent(directory)) return;
    add("raft-entries.txt", recent_entries(directory));
    if (const fs::path path = directory / replog::kCrashFile; !is_absent(path)) add(path.filename(), read_tail(path));
  }

  const std::string local_dir_;
  const fs::path staging_;
  Redactor redactor_;
  std::map<std::string, std::string> files_;
  std::set<fs::path> logs_;
};

Result<void> write_archive(const std::string& local_dir, const fs::path& file, const fs::path& temporary) {
  std::error_code error;
  fs::create_directory(temporary / "flurm-support", error);
  Bundle bundle(local_dir, temporary / "flurm-support");
  FLURM_TRY_VOID(bundle.collect());
  FLURM_TRY_VOID(run_shell(R"(tar -czf - -C "$1" flurm-support >"$2")", {temporary, file}));
  fmt::print("Wrote {}. It names hosts, users and jobs; review it before you share it.\n", file.string());
  if (!bundle.is_complete()) fmt::print("Some information was unavailable; see missing.txt in the archive.\n");
  return {};
}

}  // namespace

Result<void> write_support_bundle(const BundleOptions& options) {
  const fs::path file =
      fs::absolute(options.file.empty() ? fmt::format("flurm-support-{}.tar.gz", std::time(nullptr)) : options.file);
  if (const exec::Fd created(open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)); !created)
    return fail(Errc::io, "{}: {}", file.string(), std::strerror(errno));
  std::string temporary = file.string() + ".XXXXXX";
  Result<void> written = mkdtemp(temporary.data()) ? write_archive(options.local_dir, file, temporary)
                                                   : fail(Errc::io, "{}: {}", temporary, std::strerror(errno));
  std::error_code ignored;
  fs::remove_all(temporary, ignored);
  if (!written) fs::remove(file, ignored);
  return written;
}

}  // namespace flurm::cli
