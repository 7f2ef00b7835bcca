// stepd/parts/tasks.hpp — forks the tasks of a step, and follows each from its first report to its exit.
#pragma once
#include "stepd/parts/epilogs.hpp"

namespace flurm::stepd {

class Tasks final : public StepPart {
 public:
  /// `fail_launch` is called when a task reports that it cannot start.
  Tasks(Step& step, DaemonLinks& links, Confinement& confinement, const Containers& containers, Streams& streams,
        Epilogs& epilogs, std::function<void(Errc)> fail_launch)
      : step_(step),
        links_(links),
        confinement_(confinement),
        containers_(containers),
        streams_(streams),
        epilogs_(epilogs),
        fail_launch_(std::move(fail_launch)) {}

  Result<void> prepare_task(exec::TaskSpec& spec, std::vector<exec::Fd>& task_ends) override;
  void add_waits(std::vector<pollfd>& waits) override;
  void handle(const std::vector<pollfd>& waits) override;
  void reaped(pid_t pid, int wait_status) override;

  /// The plugins see all tasks as processes before the first runs its program.
  Result<void> fork_all(std::vector<exec::TaskSpec>& specs, Spank& spank);
  /// Tasks with labelled files wait until those are open. Call it after Streams::handle().
  void release_if_files_open();
  /// Reads what all tasks have reported. A sibling's process ID is known only from its report.
  void read_all_reports();
  /// --wait-for-children: completes the tasks whose last process has exited.
  void complete_childless();
  /// The status of a task that is still alive will show how it was killed, not how its program did.
  void mark_killed();
  /// Records the tasks that are still alive as killed.
  void abandon();
  /// How the step ended on this node. (slurm 22.05 slurmstepd/mgr.c, _get_exit_code)
  std::uint32_t step_status() const;

 private:
  struct Task {
    exec::Fd reports;                       ///< its own and its siblings'
    std::optional<std::size_t> started_by;  ///< for a sibling, until it has reported its process ID
    std::optional<int> parent_status;       ///< --wait-for-children: it has exited, but some of its children have not
    bool streams_open = false, killed_by_request = false;
  };

  bool is_alive(std::size_t task) const {
    return step_.pids[task] > 0 || tasks_[task].started_by || tasks_[task].parent_status;
  }
  void set_pid(std::size_t task, pid_t pid);
  Result<void> fork_each(std::vector<exec::TaskSpec>& specs, exec::OfAllTasks& of_all);
  void read_reports(std::size_t task);
  void add_sibling(std::size_t first, const exec::TaskReport& report);
  void start_failed(const Error& error);
  void end_reports(std::size_t task);
  void streams_opened(std::size_t task);
  void announce_if_running();
  void complete(std::size_t task, int wait_status);

  Step& step_;
  DaemonLinks& links_;
  Confinement& confinement_;
  const Containers& containers_;
  Streams& streams_;
  Epilogs& epilogs_;
  std::function<void(Errc)> fail_launch_;
  std::vector<Task> tasks_{step_.pids.size()};
  exec::Fd gate_;         ///< the tasks wait until it is closed
  exec::Fd script_gate_;  ///< the same for a script, whose output must follow the opening lines
  std::size_t first_wait_ = 0;
  bool siblings_are_starting_ = false;
  std::uint32_t stream_error_ = 0;  ///< the Errc of a batch step's streams, which replaces its status
  Timer orphan_timer_{step_.timers, [this] { complete_childless(); }};
};

}  // namespace flurm::stepd
