// daemon/begin.hpp — how a daemon begins, in the one order that works: refuse while somebody sees it, make what needs
// root, become the user, wait for what others have not started yet, say that it is ready.
//
//   wait_first("…", …)        what the configuration needs that others have to start
//   begin(manner, needs)      errors so far are what the start command ends with
//   wait_for("munged", …)     what only the work needs
//   ready("serves …")         the start command returns, and systemd goes on
//   end()                     when the loop has ended
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/log.hpp"
#include "base/result.hpp"
#include "daemon/folders.hpp"
#include "daemon/options.hpp"

namespace flurm::daemon {

struct Needs {
  struct Port {
    std::string host;  ///< numeric; empty: all
    std::uint16_t number = 0;
  };
  struct Folder {
    std::string path;
    std::string what;  ///< the setting that names it, for errors
    mode_t mode = 0755;
  };
  std::string program;
  User user;  ///< whom it becomes
  std::vector<Port> ports;
  std::string log_file;  ///< as configured; manner.log_file goes before it. Empty: standard error, or syslog once it
                         ///< has detached
  Level level = Level::info;
  std::string pid_file;  ///< empty: none
  std::vector<Folder> folders;
  int syslog_debug = -1;          ///< SlurmctldSyslogDebug and its kin; what is no level: not said
  std::uint16_t time_format = 0;  ///< LogTimeFormat
  std::string schedule_log_file{};
  bool logs_schedule = false;
};

/// SlurmctldDebug and its kin, and as many -v.
Level level_of(int debug, int verbose);

/// Returns as the user, with everything made. A successor (io/successor.hpp) has its ports already.
/// Errors: einval (a port is taken), eperm (cannot become the user; a folder is somebody else's), io.
Result<void> begin(const Manner& manner, const Needs& needs);

/// That part of begin() alone: clients encrypt for the user, and the daemon needs no other rights. Errors: eperm.
Result<void> become(const Needs& needs);
/// become(), with `needs.folders` created and checked. Errors: eperm, io.
Result<void> become_with_folders(const Needs& needs);
/// Creates those directories and logs that the user cannot create. begin() does this too.
void prepare_as_root(const Manner& manner, const Needs& needs);

/// The log as it has to be now, also after another configuration was read. Where its file cannot be written it goes to
/// standard error or syslog, and says so: no daemon of Slurm's stays away for that.
void open_log(const Manner& manner, const Needs& needs);

/// Tries until it works, a few times a second at first. Says in the log, to systemd and to whoever gave the start
/// command what it waits for, at once and then ever more rarely. Blocks; a signal may end the process meanwhile.
/// Errors: einval and user_id_missing of `attempt`, which no waiting mends.
Result<void> wait_for(const std::string& what, const std::function<Result<void>()>& attempt);

/// The same for what has to be known before begin(), such as who SlurmUser is: detaches when it has to wait.
/// Errors: as wait_for(); io (cannot fork).
Result<void> wait_first(const Manner& manner, const std::string& what, const std::function<Result<void>()>& attempt);

/// The daemon serves.
void ready(const std::string& status);
/// It has ended, or its successor failed.
void end(const Needs& needs);
/// Tells what stopped the daemon, on standard error and in the log, once where they are one. Returns the status to end
/// with.
int failed(const std::string& program, const std::string& event, const Error& error);

}  // namespace flurm::daemon
