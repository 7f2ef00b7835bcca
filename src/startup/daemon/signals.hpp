// daemon/signals.hpp — signals mean to each daemon what they mean to Slurm's: SIGTERM, SIGINT and SIGQUIT end it (jobs
// go on), SIGHUP has it read its configuration and open its log again, SIGUSR2 only the log (logrotate). SIGUSR1,
// SIGALRM, SIGXCPU and SIGPROF do nothing, where slurmctld, slurmd or slurmdbd take them.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/process.hpp"

namespace flurm::daemon {

/// For the time until there is a Signals: a daemon that only waits ends at once, and removes `pid_file` (empty: none);
/// what it is asked to read again is remembered. Programs that it starts have none of this.
void expect_signals(const std::string& pid_file);

class Signals {
 public:
  struct Actions {
    std::function<void()> end, reread;
    std::function<void()> replace;  ///< SIGUSR1; empty: nothing
  };
  /// SIGHUP that came before is acted on soon. Callbacks on the loop's thread.
  Signals(io::Loop& loop, Actions actions);

 private:
  std::vector<std::unique_ptr<io::SignalWatch>> watches_;
};

}  // namespace flurm::daemon
