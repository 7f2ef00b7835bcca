// daemon/begin.cpp — see begin.hpp.
#include "daemon/begin.hpp"

#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <tuple>

#include "base/log_places.hpp"
#include "daemon/notify.hpp"
#include "daemon/path_walk.hpp"
#include "daemon/port.hpp"
#include "daemon/signals.hpp"
#include "daemon/switch_user.hpp"
#include "io/crash_handler.hpp"
#include "io/detach.hpp"
#include "io/successor.hpp"

namespace flurm::daemon {
namespace {

using Clock = std::chrono::steady_clock;

constexpr unsigned kPauseFirstMs = 100, kPauseMaxMs = 2'000;
constexpr std::chrono::seconds kTellFirst{10}, kTellMax{600};
constexpr unsigned kPatienceS = 90;  // for one attempt, as systemd gives it to a start

/// Where a core file would be written: beside the log, as with Slurm's daemons.
void change_folder(const std::string& log_file, const Needs& needs) {
  std::vector<std::string> choices;
  if (!log_file.empty()) choices.push_back(std::filesystem::path(log_file).parent_path().string());
  for (const Needs::Folder& folder : needs.folders) choices.push_back(folder.path);
  choices.emplace_back("/var/tmp");
  for (const std::string& choice : choices)
    if (access(choice.c_str(), W_OK) == 0 && chdir(choice.c_str()) == 0) return;
}

Result<void> make_all(const Needs& needs) {
  for (const Needs::Folder& folder : needs.folders) FLURM_TRY_VOID(make_folder(folder.path, needs.user, folder.mode));
  for (const Needs::Folder& folder : needs.folders) FLURM_TRY_VOID(check_folder(folder.path, needs.user, folder.what));
  return {};
}

/// A login's limit of 1 024 is reached before the bounds on connections, which close idle ones to let others in.
void allow_open_files() {
  constexpr rlim_t kNeeded = 8192, kEnough = 1 << 20;  // with more, programs that close every descriptor take minutes
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::max(limit.rlim_cur, std::min(limit.rlim_max, kEnough));
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur < kNeeded)
    log(Level::warn, "daemon.few_files", {{"limit", "ulimit -Hn"}, {"is", limit.rlim_max}, {"needed", kNeeded}});
}

/// Once a process; no successor has to, and nobody whom systemd watches may.
Result<void> detach(const Manner& manner) {
  if (!manner.foreground && !has_notify_socket() && !io::has_inherited()) FLURM_TRY_VOID(io::detach());
  expect_signals("");
  return {};
}

const std::string& main_log_file(const Manner& manner, const Needs& needs) {
  return manner.log_file.empty() ? needs.log_file : manner.log_file;
}

/// Root may open a log that no other user can redirect. SlurmUser might not be able to.
bool root_may_open(const std::string& file) {
  const Result<WalkedPath> walked = walk_path(file);
  return walked && walked->is_fixed;
}

bool is_final(const Error& error) { return error.code == Errc::einval || error.code == Errc::user_id_missing; }

}  // namespace

Result<void> become(const Needs& needs) {
  const User& user = needs.user;
  if (geteuid() == user.uid) return {};
  if (geteuid() != 0)
    return fail(Errc::eperm, "SlurmUser={} but {} runs as user {}: start it as root or as SlurmUser", user.name,
                needs.program, geteuid());
  FLURM_TRY_VOID(switch_user(user));
  prctl(PR_SET_DUMPABLE, 1);  // core files, which the kernel writes of none that was another user before
  return {};
}

Result<void> become_with_folders(const Needs& needs) {
  if (geteuid() == 0)
    for (const Needs::Folder& folder : needs.folders) std::ignore = make_folder(folder.path, needs.user, folder.mode);
  FLURM_TRY_VOID(become(needs));
  return make_all(needs);
}

void prepare_as_root(const Manner& manner, const Needs& needs) {
  // Whatever fails here is tried again, and reported, by the user.
  for (const std::string& file : {main_log_file(manner, needs), needs.schedule_log_file})
    if (!file.empty()) std::ignore = make_log_file(file, needs.user);
  for (const Needs::Folder& folder : needs.folders) std::ignore = make_folder(folder.path, needs.user, folder.mode);
}

Level level_of(int debug, int verbose) {
  constexpr Level kLevels[] = {Level::fatal,   Level::fatal, Level::error, Level::info,
                               Level::verbose, Level::debug, Level::debug2};
  return kLevels[std::clamp<int>(debug + verbose, 0, std::size(kLevels) - 1)];
}

static void open_main_log(const Manner& manner, const Needs& needs) {
  constexpr int kDebug5 = 9;
  const bool said = needs.syslog_debug >= 0 && needs.syslog_debug <= kDebug5;
  log_copy_to_syslog(said ? std::optional(level_of(needs.syslog_debug, 0)) : std::nullopt);
  log_set_time_format(needs.time_format);
  const std::string& file = main_log_file(manner, needs);
  Result<void> made = file.empty() ? Result<void>() : make_log_file(file, needs.user);
  crash::install_handler(made ? file : "");
  const LogCopy copy = manner.to_stderr ? LogCopy::standard_error : LogCopy::none;
  if (made && !file.empty() && log_open(needs.program, file, needs.level, copy)) return;
  if (manner.foreground || has_notify_socket())
    log_open(needs.program, "", needs.level);
  else
    log_open_syslog(needs.program, needs.level);
  if (file.empty()) return;
  const std::string error = made ? "the file cannot be opened" : made.error().text;
  log(Level::error, "daemon.log_elsewhere", {{"file", file}, {"error", error}});
  if (io::is_unsettled())
    std::fprintf(stderr, "%s: cannot log to %s: %s\n", program_invocation_short_name, file.c_str(), error.c_str());
}

static void open_schedule_log(const Needs& needs) {
  const std::string& file = needs.schedule_log_file;
  const Result<void> made = file.empty() ? Result<void>() : make_log_file(file, needs.user);
  if (!schedule_log_open(file))
    log(Level::error, "daemon.no_schedule_log",
        {{"file", file}, {"error", made ? "SlurmSchedLogFile cannot be opened" : made.error().text}});
  schedule_log_switch(needs.logs_schedule);
}

void open_log(const Manner& manner, const Needs& needs) {
  open_main_log(manner, needs);
  open_schedule_log(needs);
}

/// Returns as the user, with open logs and the PID file.
static Result<void> become_with_files(const Manner& manner, const Needs& needs) {
  const bool drops_root = geteuid() == 0 && needs.user.uid != 0;
  if (drops_root) prepare_as_root(manner, needs);
  const bool root_opens_main = drops_root && root_may_open(main_log_file(manner, needs));
  const bool root_opens_schedule = drops_root && root_may_open(needs.schedule_log_file);
  if (root_opens_main)
    open_main_log(manner, needs);
  else if (root_opens_schedule)
    log_open(needs.program, "", needs.level);  // sets the program's name
  if (root_opens_schedule) open_schedule_log(needs);
  const bool root_wrote_pid = drops_root && !needs.pid_file.empty() && write_pid_file(needs.pid_file, needs.user);
  FLURM_TRY_VOID(become(needs));
  if (!root_opens_main) open_main_log(manner, needs);
  if (!root_opens_schedule) open_schedule_log(needs);
  if (needs.pid_file.empty()) return {};
  if (const auto written = root_wrote_pid ? Result<void>() : write_pid_file(needs.pid_file, needs.user); written)
    expect_signals(needs.pid_file);
  else  // systemd needs none, and the folder may be root's
    log(has_notify_socket() ? Level::verbose : Level::warn, "daemon.no_pid_file", {{"error", written.error().text}});
  return {};
}

Result<void> begin(const Manner& manner, const Needs& needs) {
  if (!io::has_inherited())
    for (const Needs::Port& port : needs.ports) FLURM_TRY_VOID(check_port(port.host, port.number));
  if (manner.nice != 0 && !io::has_inherited() && setpriority(PRIO_PROCESS, 0, manner.nice) != 0)
    log(Level::warn, "daemon.nice", {{"value", manner.nice}, {"error", std::strerror(errno)}});
  FLURM_TRY_VOID(detach(manner));
  FLURM_TRY_VOID(become_with_files(manner, needs));
  allow_open_files();
  if (Result<void> made = make_all(needs); !made) {
    end(needs);
    return made;
  }
  if (!io::has_inherited() && (manner.changes_folder || !manner.foreground))
    change_folder(main_log_file(manner, needs), needs);
  return {};
}

Result<void> wait_for(const std::string& what, const std::function<Result<void>()>& attempt) {
  const auto begin = Clock::now();
  auto tell_at = begin;
  std::chrono::seconds tell_again = kTellFirst;
  for (unsigned pause_ms = kPauseFirstMs;; pause_ms = std::min(pause_ms * 2, kPauseMaxMs)) {
    Result<void> tried = attempt();
    if (tried || is_final(tried.error())) {
      if (tried && tell_at != begin) log(Level::info, "daemon.found", {{"what", what}});
      return tried;
    }
    if (Clock::now() >= tell_at) {
      log(Level::warn, "daemon.waiting", {{"for", what}, {"error", tried.error().text}});
      if (io::is_unsettled())
        std::fprintf(stderr, "%s: waiting for %s: %s\n", program_invocation_short_name, what.c_str(),
                     tried.error().text.c_str());
      io::settle();
      tell_at = Clock::now() + tell_again;
      tell_again = std::min(tell_again * 3, kTellMax);
    }
    notify_waiting("waiting for " + what + ": " + tried.error().text, kPatienceS);
    usleep(pause_ms * 1000);
  }
}

Result<void> wait_first(const Manner& manner, const std::string& what, const std::function<Result<void>()>& attempt) {
  const Result<void> tried = attempt();
  if (tried || is_final(tried.error())) return tried;
  FLURM_TRY_VOID(detach(manner));
  if (io::is_unsettled())
    log_open_syslog(program_invocation_short_name, Level::info);  // where the log is, is not known yet
  return wait_for(what, attempt);
}

void ready(const std::string& status) {
  io::settle();
  notify_ready(status);
}

void end(const Needs& needs) {
  if (!needs.pid_file.empty()) remove_pid_file(needs.pid_file.c_str());
}

int failed(const std::string& program, const std::string& event, const Error& error) {
  std::fprintf(stderr, "%s: %s\n", program.c_str(), error.text.c_str());
  if (!log_on_stderr()) log(Level::fatal, event, {{"error", error.text}});
  return 1;
}

}  // namespace flurm::daemon
