// cli/migrate.cpp — see migrate.hpp.
#include "cli/migrate.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>

#include "cli/control.hpp"
#include "cli/processes.hpp"
#include "cli/run_program.hpp"
#include "cli/slurm_release.hpp"
#include "fmt/format.h"

namespace flurm::cli {
namespace {

using namespace std::chrono_literals;

void say(const std::string& line) {
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

/// The controller's answer. What it lacks is empty.
class MigrationStatus {
 public:
  explicit MigrationStatus(const std::string& text) : all_(nlohmann::json::parse(text, nullptr, false)) {}

  /// path: "/slurm/release".
  std::string operator[](const std::string& path) const {
    const nlohmann::json::json_pointer at(path);
    return !all_.contains(at) ? "" : all_[at].is_string() ? all_[at].get<std::string>() : all_[at].dump();
  }
  std::vector<std::string> list(const std::string& path) const {
    std::vector<std::string> texts;
    for (std::string each; !(each = (*this)[fmt::format("{}/{}", path, texts.size())]).empty();) texts.push_back(each);
    return texts;
  }

 private:
  nlohmann::json all_;
};

void print_migration(const MigrationStatus& s) {
  const auto row = [](std::string_view name, const std::string& text) {
    if (!text.empty()) say(fmt::format("{:<12}{}", name, text));
  };
  row("mode", s["/mode"]);
  row("in progress",
      s["/phase"] == "none" ? "" : s["/phase"] + "; run 'flurm migrate take-over' or 'roll-back' to finish it");
  row("failure", s["/failure"]);
  row("trouble", s["/trouble"]);
  if (s["/mode"] == "standalone") return;
  const auto counted = [&](const char* key, const char* noun) {
    return s[key] + " " + noun + (s[key] == "1" ? "" : "s");
  };
  row("Slurm",
      fmt::format("{} at {} {}", s["/slurm/release"], s["/slurm/address"],
                  s["/slurm/answers"] == "true" ? "has " + counted("/slurm/jobs", "job") : "is not responding"));
  row("FLURM", fmt::format("on port {} has {}, and forwarded {}", s["/port"], counted("/own_jobs", "job"),
                           counted("/forwarded", "request")));
  row("partitions", fmt::to_string(fmt::join(s.list("/partitions"), ",")));
  row("given nodes", s["/given_nodes"]);
  row("held nodes", s["/held_nodes"]);
  if (s["/mode"] != "shadow" && s["/held_nodes"] != s["/given_nodes"])
    row("", "FLURM manages an assigned node once Slurm's jobs on it have completed and it reports to FLURM");
  row("copy",
      !s["/copy/error"].empty()
          ? s["/copy/error"]
          : fmt::format("{}, {} and {} compared: {}", counted("/copy/jobs", "job"), counted("/copy/nodes", "node"),
                        counted("/copy/partitions", "partition"), counted("/copy/difference_count", "difference")));
  for (const std::string& each : s.list("/copy/differences")) row("", each);
  for (const std::string& each : s.list("/copy/obstacles")) row("obstacle", each);
}

class Migrator {
 public:
  Migrator(const MigrateOptions& options, std::string config_file, Site site)
      : options_(options), config_file_(std::move(config_file)), site_(std::move(site)) {}

  Result<void> show(bool looks_first) const {
    FLURM_TRY(const std::string page, looks_first ? ask("sync", {}) : status());
    if (options_.json)
      fmt::print("{}", page);
    else
      print_migration(MigrationStatus(page));
    return {};
  }

  Result<void> go(const std::string& verb) {
    const bool back = verb == "roll-back";
    FLURM_TRY(const MigrationStatus before, insist([&] { return status(); }));
    const std::string ran_last = before["/phase"] == "awaiting_slurm" ? "" : before["/slurm/release"];
    FLURM_TRY(const std::string release, back ? release_to_write(options_, ran_last) : "");
    const Fields arguments{{"mode", verb},
                           {"partitions", options_.partitions},
                           {"nodes", options_.nodes},
                           {"release", release},
                           {"address_moves", options_.address_moves ? "true" : "false"},
                           {"separate_limits", options_.separate_limits ? "true" : "false"}};
    FLURM_TRY(MigrationStatus now, insist([&] { return ask(back ? verb : "mode", arguments); }));
    for (const auto end = Clock::now() + kStepPatience; tell_news(now), now["/phase"] != "none";
         std::this_thread::sleep_for(100ms)) {
      if (now["/slurm/to_be_started"] == "true") FLURM_TRY_VOID(start_slurm());
      if (Clock::now() > end)
        return fail(Errc::timed_out,
                    "timed out in migration phase {}; flurmctld continues the step: see 'flurm migrate status'",
                    now["/phase"]);
      FLURM_TRY(now, insist([&] { return ask("sync", {}); }));
    }
    if (!now["/failure"].empty()) return fail(Errc::error, "{}", now["/failure"]);
    if (now["/mode"] != (back ? "shadow" : verb))
      return fail(Errc::error, "another request changed the migration mode to {}", now["/mode"]);
    FLURM_TRY(now, insist([&] { return ask("sync", {}); }));
    print_migration(now);
    if (verb == "standalone" && !now["/trouble"].empty()) return fail(Errc::error, "{}", now["/trouble"]);
    if (back || verb == "standalone")
      say(fmt::format("to undo: flurm migrate {}", back ? "take-over" : "roll-back"));
    else if (before["/mode"] != verb)
      say("to undo: flurm migrate " + before["/mode"]);
    else
      say(verb == "shadow" && now["/own_jobs"] == "0" ? "to undo: stop flurmctld" : "to undo: flurm migrate roll-back");
    return {};
  }

  Result<void> roll_back_offline() {
    if (has_controller())
      return fail(Errc::einval, "nothing was changed: a flurmctld is running. Stop all of them, or omit --offline");
    FLURM_TRY(const std::string release, release_to_write(options_, ""));
    FLURM_TRY(const std::string program, find_program("flurmctld", "run this command on a controller host"));
    FLURM_TRY_VOID(run_to_end({program, "-f", config_file_, "--roll-back", release, "--index", options_.index}));
    FLURM_TRY_VOID(start_slurm());
    say("check the jobs with squeue\nto undo: move RaDataDir aside on every controller, then run flurm migrate "
        "take-over");
    return {};
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr auto kStepPatience = 10min;
  static constexpr auto kControllerPatience = 2min;
  static constexpr auto kSlurmPatience = 20s;
  static constexpr int kStartsMax = 3;

  Result<std::string> status() const { return read_page(site_, "/api/v1/migration/status", "", true); }
  Result<std::string> ask(const std::string& what, const Fields& arguments) const {
    return order(site_, "/api/v1/migration/" + what, arguments, std::size_t{64} << 20);
  }

  bool has_controller() const {
    return std::ranges::any_of(
        site_.hosts, [&](const std::string& host) { return http_get(site_, host, "/api/controller").has_value(); });
  }

  /// Every order can be given twice, so it is repeated until a controller answers; one is started where none runs.
  Result<MigrationStatus> insist(const std::function<Result<std::string>()>& attempt) {
    for (const auto end = Clock::now() + kControllerPatience;; std::this_thread::sleep_for(100ms)) {
      const Result<std::string> page = attempt();
      if (page) return MigrationStatus(*page);
      const Errc code = page.error().code;
      if ((code != Errc::communications_connection && code != Errc::timed_out) || Clock::now() > end)
        return fail(page.error());
      if (has_controller()) continue;
      FLURM_TRY(const std::string program, find_program("flurmctld", "install the flurmctld package"));
      const Result<void> started = run_to_end({program, "--shadow", "-f", config_file_});
      if (started)
        say("started flurmctld --shadow");
      else if (++failed_starts_ == kStartsMax)
        return fail(Errc::error, "{}; to return to Slurm without it, run 'flurm migrate roll-back --offline'",
                    started.error().text);
    }
  }

  Result<void> start_slurm() {
    constexpr std::string_view kWaysOn =
        "the jobs are in Slurm's state files and NO CONTROLLER IS MANAGING THEM: start slurmctld -R, or run 'flurm "
        "migrate take-over'";
    if (slurm_started_) {
      if (Clock::now() - *slurm_started_ < kSlurmPatience) return {};
      return fail(Errc::error, "slurmctld was started but is not responding (see its log); {}", kWaysOn);
    }
    std::vector<std::string> command{"/bin/sh", "-c", options_.start};
    if (options_.start.empty())
      command = {find_program("slurmctld", "").value_or("slurmctld"), "-R", "-f", config_file_};
    if (const auto started = run_to_end(command); !started)
      return fail(Errc::error, "{}; {}", started.error().text, kWaysOn);
    slurm_started_ = Clock::now();
    say("started slurmctld");
    return {};
  }

  void tell_news(const MigrationStatus& status) {
    std::vector<std::string> lines = status.list("/done");
    if (status["/phase"] != "none") lines.push_back(status["/trouble"]);
    for (const std::string& line : lines)
      if (!line.empty() && told_.insert(line).second) say(line);
  }

  const MigrateOptions& options_;
  std::string config_file_;
  Site site_;
  std::set<std::string> told_;
  std::optional<Clock::time_point> slurm_started_;
  int failed_starts_ = 0;
};

}  // namespace

Result<void> migrate(const std::string& verb, const MigrateOptions& options) {
  if (!options.config_file.empty()) setenv("SLURM_CONF", std::filesystem::absolute(options.config_file).c_str(), 1);
  FLURM_TRY(const std::string file, slurm_conf_path(""));
  if (verb == "check") {
    FLURM_TRY(const std::string program, find_program("flurmctld", "install the flurmctld package"));
    execl(program.c_str(), program.c_str(), "--check-migration", "-f", file.c_str(), nullptr);
    return fail(Errc::io, "{}: {}", program, std::strerror(errno));
  }
  if (verb == "roll-back") FLURM_TRY_VOID(check_slurmctld(options));
  FLURM_TRY(Site site, find_site(""));
  // slurm.conf may name only Slurm's machine.
  if (std::ranges::none_of(site.hosts, [](const std::string& host) { return host.starts_with("127."); }))
    site.hosts.insert(site.hosts.begin(), "127.0.0.1");
  Migrator migrator(options, file, std::move(site));
  if (options.offline) return migrator.roll_back_offline();
  return verb == "status" || verb == "sync" ? migrator.show(verb == "sync") : migrator.go(verb);
}

}  // namespace flurm::cli
