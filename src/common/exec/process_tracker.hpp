// exec/process_tracker.hpp — all processes of a step, also those that became daemons: find, stop, kill, measure.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "exec/cgroup_spec.hpp"
#include "exec/device_filter.hpp"
#include "exec/process_table.hpp"

namespace flurm::exec {

/// What the kernel has counted, including processes that have exited. A part is missing if its controller is.
struct CgroupCounters {
  struct Cpu {
    std::uint64_t user_us, system_us;
  };
  struct Memory {
    std::uint64_t resident_bytes, total_bytes;  ///< now; without and with the page cache
    std::optional<std::uint64_t> peak_bytes;    ///< with the page cache; cgroup v2 has it since Linux 5.19
    std::uint64_t major_faults;
  };
  std::optional<Cpu> cpu;
  std::optional<Memory> memory;
};

/// A task's local ID, or none for the step itself.
using TaskIndex = std::optional<std::size_t>;

/// Follows the processes below the calling supervisor. One supervisor, one tracker; not thread-safe.
class ProcessTracker {
 public:
  virtual ~ProcessTracker() = default;

  /// A child of the supervisor's that serves it and is not of the step, nor what it starts.
  void leave_out(pid_t pid) { left_out_.push_back(pid); }
  /// That child has been reaped, so its ID may come to name a process of the step.
  void forget(pid_t pid) { std::erase(left_out_, pid); }
  /// The step's orphans become children of this process, the init of a PID namespace, and not of the supervisor.
  void set_namespace_init(pid_t pid) { namespace_init_ = pid; }
  /// Called in the forked child while it is still privileged, before it becomes the user. Errors: as write_cgroup().
  virtual Result<void> join(TaskIndex task) = 0;
  /// The same for a child that is no task and waits for it, called in the parent.
  virtual Result<void> place(pid_t /*child*/) { return {}; }
  /// Each task must call join() itself, so none can be started by another.
  virtual bool separates_tasks() const { return false; }
  /// Whether a process of the task is left. Needs separates_tasks().
  virtual bool has_processes(std::size_t /*task*/) { return false; }
  /// Makes a process that somebody else started one of the step, with all that it starts from now on. Any process: the
  /// caller knows who asks. Errors: io.
  virtual Result<void> adopt(pid_t pid) = 0;
  /// Living processes of the step, without the supervisor.
  virtual std::vector<pid_t> pids() = 0;
  virtual std::vector<ProcessInfo> processes();
  /// Sends `signal` to each of them; returns how many got it.
  int signal(int signal);
  /// One attempt to SIGKILL everything, against fork bombs as well as the mechanism can; repeat until empty().
  virtual void kill_all() = 0;
  virtual bool empty() { return pids().empty(); }
  /// Keeps all processes from running, and lets them run again, without their noticing where the kernel can.
  virtual void freeze() = 0;
  virtual void thaw() = 0;
  /// Of a task, or of the whole step.
  virtual CgroupCounters counters(TaskIndex) { return {}; }
  /// Whether the kernel killed a process for exceeding the memory limit.
  virtual bool out_of_memory() { return false; }
  /// Gives back what the kernel keeps for the step; the step must be empty.
  virtual void remove() {}

 protected:
  std::vector<pid_t> left_out_;
  pid_t namespace_init_ = 0;
};

struct TrackerOptions {
  struct Task {
    std::uint32_t global_id = 0;
    std::vector<DeviceNumber> denied_devices;  ///< in addition to the step's; needs StepCgroup::per_task
  };
  std::optional<StepCgroup> cgroup;          ///< none: the supervisor's descendants are found in /proc
  std::vector<DeviceNumber> denied_devices;  ///< which the processes of this step cannot open
  std::vector<Task> tasks;                   ///< by local ID
  bool moves_caller = true;                  ///< cgroup v2: into the cgroup of the step's daemon
};

/// Makes the calling process the reaper of orphaned descendants (all kinds need it) and sets the mechanism up.
/// Falls back to /proc if cgroups cannot be used and no limit needs them; `note` then says why. Errors: a limit cannot
/// be applied; node_fork_failed if that is for lack of memory.
Result<std::unique_ptr<ProcessTracker>> make_tracker(const TrackerOptions& options, std::string* note);

}  // namespace flurm::exec
