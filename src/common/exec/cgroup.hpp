// exec/cgroup.hpp — tracks, confines and measures a step with cgroups of version 1 or 2.
#pragma once
#include <memory>
#include <string>
#include <utility>

#include "exec/process_tracker.hpp"

namespace flurm::exec {

class CgroupTracker : public ProcessTracker {
 public:
  /// options.cgroup is set. Nothing is created yet.
  explicit CgroupTracker(TrackerOptions options) : options_(std::move(options)) {}

  /// Creates the cgroups and sets their limits. Errors: as write_cgroup(); io (a device filter).
  virtual Result<void> create() = 0;
  /// One attempt to remove them, and to kill what is still in them. False while some are left.
  virtual bool clear() = 0;
  /// Whether the kernel has killed a process of the step, or its step daemon, for lack of memory.
  virtual bool has_oom_kill() const = 0;

  Result<void> join(TaskIndex task) final { return attach(0, separates_tasks() ? task : std::nullopt); }
  Result<void> adopt(pid_t pid) final { return attach(pid, std::nullopt); }
  Result<void> place(pid_t child) final { return adopt(child); }
  bool separates_tasks() const final { return spec().per_task; }
  bool out_of_memory() final { return spec().job.memory_bytes != 0 && has_oom_kill(); }
  void remove() final;

 protected:
  virtual Result<void> move(pid_t pid, TaskIndex task) = 0;

  const StepCgroup& spec() const { return *options_.cgroup; }
  std::string job_and_step() const { return spec().path.job + "/" + spec().path.step; }
  std::string task_name(std::size_t task) const { return "task_" + std::to_string(options_.tasks[task].global_id); }

  TrackerOptions options_;

 private:
  Result<void> attach(pid_t pid, TaskIndex task);
};

std::unique_ptr<CgroupTracker> make_cgroup_v1_tracker(TrackerOptions options);
std::unique_ptr<CgroupTracker> make_cgroup_v2_tracker(TrackerOptions options);

/// With its cgroups; none is left after an error. Errors: as CgroupTracker::create().
Result<std::unique_ptr<ProcessTracker>> create_cgroup_tracker(const TrackerOptions& options);

/// Processes of a step's user that serve its tasks. They have cgroups beside the step's, because they must outlive the
/// tasks and not get their signals.
enum class HelperKind : std::uint8_t {
  servers,  ///< PMIx and X11
  writers,  ///< of output files
};
CgroupPath helper_cgroup(CgroupPath step, HelperKind kind);

/// For a step whose supervisor was killed, and its helpers: see CgroupTracker::clear().
bool clear_cgroup(const CgroupPath& path);
/// For such a step, before it is cleared: see CgroupTracker::has_oom_kill().
bool has_oom_kill(const CgroupPath& path);

}  // namespace flurm::exec
