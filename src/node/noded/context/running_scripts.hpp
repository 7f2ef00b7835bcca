// noded/context/running_scripts.hpp — a file in the spool for each prolog, epilog and health check that runs.
//
// A script outlives the daemon that started it. The next daemon cannot learn its exit status and runs it again, but
// only after it has exited.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/loop.hpp"
#include "io/task.hpp"
#include "noded/context/scripts.hpp"

namespace flurm::noded {

/// Loop thread only.
class RunningScripts {
 public:
  /// The job ID of the health check.
  static constexpr std::uint32_t kNoJob = 0;

  /// spool: empty if nothing is to be recorded.
  RunningScripts(io::Loop& loop, std::string spool) : loop_(loop), spool_(std::move(spool)) {}

  /// Reads the files that an earlier daemon has left.
  void find_inherited();
  /// Makes `call` keep a file for each of its processes. Set its timeout first.
  void track(ScriptCall& call, std::uint32_t job_id) const;

  bool has_inherited(std::optional<std::uint32_t> job_id);
  /// Waits for the inherited scripts of that job, or of all jobs. Kills those that reach their timeout.
  io::Task<void> wait_for_inherited(std::optional<std::uint32_t> job_id);

 private:
  struct Inherited {
    std::string file;
    std::uint32_t job_id = 0;
    pid_t pid = 0;
    std::uint64_t start_ticks = 0;
    std::uint64_t kill_at_ms = 0;  ///< monotonic; 0: never
  };
  static bool is_running(const Inherited& script);

  io::Loop& loop_;
  std::string spool_;
  std::vector<Inherited> inherited_;
};

}  // namespace flurm::noded
