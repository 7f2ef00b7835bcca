// stepd/parts/tasks.cpp — see tasks.hpp.
#include "stepd/parts/tasks.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

namespace flurm::stepd {

Result<void> Tasks::prepare_task(exec::TaskSpec& spec, std::vector<exec::Fd>&) {
  const exec::StepLaunch& launch = step_.launch;
  const exec::TaskLaunch& plan = launch.tasks[spec.local_id];
  spec.user = launch.user;
  spec.argv = plan.argv;
  spec.env.merge(plan.env);
  spec.work_dir = launch.work_dir;
  spec.append = launch.append;
  spec.umask = launch.umask;
  spec.nice = launch.nice;
  spec.rlimit_mask = launch.rlimit_mask;
  spec.memory_mib = launch.memory_mib;
  spec.virtual_bytes = step_.virtual_limit();
  spec.admin_prolog = launch.admin_prolog;
  spec.user_prolog = launch.user_prolog;
  spec.cpus = plan.cpus;
  spec.memory_nodes = plan.memory_nodes;
  spec.memory_preferred = plan.memory_preferred;
  spec.for_debugger = launch.for_debugger;
  if (step_.is_extern()) spec.dies_with = getpid();  // without a cgroup, flurmnd could not find it after our crash
  spec.makes_tmpdir = spec.local_id == 0;
  return {};
}

Result<void> Tasks::fork_all(std::vector<exec::TaskSpec>& specs, Spank& spank) {
  exec::StepLaunch& launch = step_.launch;
  // The tasks wait until the gate is closed: when this function returns, or when their labelled files are open.
  const bool has_opening = step_.is_batch() && !launch.opening.empty();
  const bool has_gate =
      spank.task_hooks() || containers_.has_pid_namespace() || streams_.has_labelled_files() || has_opening;
  FLURM_TRY(Pipe gate, has_gate ? make_pipe(0) : Pipe());
  // Only plugins change them, and a process that has had those takes no further step.
  static const exec::Signals signals = exec::caught_or_ignored_signals();
  const bool needs_env_again = spank.is_used() || step_.has_epilogs();
  exec::OfAllTasks of_all{.env = exec::Environment(needs_env_again ? launch.env : std::exchange(launch.env, {})),
                          .arguments = std::move(launch.arguments),
                          .signals = signals,
                          .container = launch.container ? &*launch.container : nullptr};
  if (!spank.task_hooks() && launch.admin_prolog.empty() && launch.user_prolog.empty())
    of_all.rlimits = exec::take_rlimits(of_all.env, launch.rlimit_mask);
  for (exec::TaskSpec& spec : specs) {
    spec.hooks = spank.task_hooks();
    spec.gate_read = gate.read.get();
    spec.gate_write = gate.write.get();
  }
  if (streams_.has_labelled_files())
    gate_ = std::move(gate.write);
  else if (has_opening)
    script_gate_ = std::move(gate.write);
  FLURM_TRY_VOID(confinement_.oom_shield().without([&] { return fork_each(specs, of_all); }));
  return spank.tasks_forked();
}

void Tasks::release_if_files_open() {
  if (!gate_ || !step_.is_active() || step_.launch_error != Errc::success) return;
  const Result<bool> are_open = streams_.are_files_open();
  if (!are_open) return start_failed(are_open.error());
  if (!*are_open) return;
  gate_.reset();
  announce_if_running();
}

Result<void> Tasks::fork_each(std::vector<exec::TaskSpec>& specs, exec::OfAllTasks& of_all) {
  exec::ProcessTracker& tracker = *confinement_.tracker();
  FLURM_TRY(const auto children, containers_.place_children());
  for (std::size_t i = 0; i < tasks_.size(); ++i) {
    // Like a shell's job, the tasks are one process group, that of the first. In a session of its own the group would
    // be orphaned, and the kernel would discard SIGTSTP.
    if (!specs[i].terminal) specs[i].group = i == 0 || step_.launch.terminal ? 0 : step_.pids.front();
    const auto siblings =
        exec::siblings_of_first(std::span(specs).subspan(i, tracker.separates_tasks() ? 1 : specs.size() - i));
    FLURM_TRY(exec::StartingTask starting, exec::start_task(specs[i], of_all, tracker, siblings));
    set_pid(i, starting.pid);
    tasks_[i].reports = std::move(starting.report);
    for (const exec::TaskSpec& sibling : siblings) tasks_[sibling.local_id].started_by = i;
    i += siblings.size();
  }
  return {};
}

void Tasks::set_pid(std::size_t task, pid_t pid) {
  step_.pids[task] = pid;
  step_.state.tasks[task].pid = static_cast<std::uint32_t>(pid);
}

/// While siblings start, the loop wakes for the end of their reports and not for each, and their output waits.
void Tasks::add_waits(std::vector<pollfd>& waits) {
  siblings_are_starting_ = std::ranges::any_of(tasks_, [](const Task& task) { return task.started_by.has_value(); });
  streams_.hold_output(siblings_are_starting_);
  first_wait_ = waits.size();
  const short events = siblings_are_starting_ ? 0 : POLLIN;
  for (const Task& task : tasks_) waits.push_back({task.reports.get(), events, 0});
}

void Tasks::handle(const std::vector<pollfd>& waits) {
  for (std::size_t task = 0; task < tasks_.size(); ++task)
    if (waits[first_wait_ + task].revents != 0 || siblings_are_starting_) read_reports(task);
}

void Tasks::read_all_reports() {
  for (std::size_t task = 0; task < tasks_.size(); ++task) read_reports(task);
}

void Tasks::read_reports(std::size_t task) {
  while (tasks_[task].reports) {
    const auto report = exec::read_report(tasks_[task].reports.get());
    if (!report) return;
    // In a PID namespace, a task knows only its ID inside, and starts no siblings.
    const bool is_own = containers_.has_pid_namespace() || report->pid == step_.pids[task];
    if (report->opened) is_own ? streams_opened(task) : add_sibling(task, *report);
    if (report->error) start_failed(*report->error);
    if (report->ended) end_reports(task);
  }
}

void Tasks::add_sibling(std::size_t first, const exec::TaskReport& report) {
  if (report.local_id >= tasks_.size() || tasks_[report.local_id].started_by != first) return;
  // The report comes from a process of the user, and we will send signals to that ID as root.
  siginfo_t ignored{};
  if (report.pid <= 0 || waitid(P_PID, static_cast<id_t>(report.pid), &ignored, WEXITED | WNOHANG | WNOWAIT) != 0)
    return;
  tasks_[report.local_id].started_by.reset();
  set_pid(report.local_id, report.pid);
  streams_opened(report.local_id);
}

void Tasks::start_failed(const Error& error) {
  step_.log(error.text);
  const bool is_unconfined = error.code == Errc::node_setup_environment;
  if (is_unconfined) step_.launch.node_fault = error.text;
  if (step_.is_batch() && error.code == Errc::node_io_error) {
    // The controller learns of streams that cannot be opened through the exit status, as from slurmstepd.
    stream_error_ = static_cast<std::uint32_t>(error.code);
    return;
  }
  streams_.tell_user(error.text);
  // A controller would drain the node for most other codes. The node daemon tests whether it deserves that.
  fail_launch_(step_.is_batch() && !is_unconfined ? Errc::node_fork_failed : error.code);
}

/// Siblings that have not reported by now never run.
void Tasks::end_reports(std::size_t task) {
  tasks_[task].reports.reset();
  for (std::size_t sibling = 0; sibling < tasks_.size(); ++sibling) {
    if (tasks_[sibling].started_by != task) continue;
    tasks_[sibling].started_by.reset();
    complete(sibling, SIGKILL);
  }
}

void Tasks::streams_opened(std::size_t task) {
  tasks_[task].streams_open = true;
  if (task == 0) streams_.first_task_opened();
  announce_if_running();
}

void Tasks::announce_if_running() {
  // A launch that has failed meanwhile never runs: the client gets that failure once, and nothing about its tasks.
  if (step_.launch_error != Errc::success || step_.state.stage != exec::StepStage::starting) return;
  if (gate_ || !std::ranges::all_of(tasks_, &Task::streams_open)) return;
  step_.state.stage = exec::StepStage::running;
  streams_.write_opening_lines();
  script_gate_.reset();
  if (!step_.is_batch()) links_.publish();
}

void Tasks::reaped(pid_t pid, int wait_status) {
  using enum exec::WaitForChildren;
  const exec::TaskIndex task = step_.task_of(pid);
  if (!task) return;
  const exec::WaitForChildren waits = step_.launch.wait_for_children;
  if (waits == no || (waits == after_success && wait_status != 0)) return complete(*task, wait_status);
  read_reports(*task);
  step_.pids[*task] = 0;
  tasks_[*task].parent_status = wait_status;
}

/// A task's last process is an orphan, so this process reaps it and needs no polling, except in a PID namespace.
void Tasks::complete_childless() {
  constexpr std::uint64_t kPollMs = 250;
  const bool must_poll = containers_.has_pid_namespace();
  orphan_timer_.stop();
  for (std::size_t task = 0; task < tasks_.size(); ++task) {
    if (!tasks_[task].parent_status) continue;
    if ((step_.is_childless && !must_poll) || !confinement_.tracker()->has_processes(task))
      complete(task, *std::exchange(tasks_[task].parent_status, std::nullopt));
    else if (must_poll)
      orphan_timer_.start(kPollMs);
  }
}

void Tasks::complete(std::size_t task, int wait_status) {
  const exec::StepLaunch& launch = step_.launch;
  read_reports(task);
  if (tasks_[task].reports) end_reports(task);
  step_.pids[task] = 0;
  step_.state.tasks[task].exited = true;
  step_.state.tasks[task].wait_status = static_cast<std::uint32_t>(wait_status);
  if (step_.state.end) return;
  if (launch.kill_on_bad_exit && wait_status != 0 && (tasks_.size() > 1 || launch.node_count > 1) &&
      step_.request_kill())
    links_.publish();
  epilogs_.add(task);
  if (step_.has_task_processes() ||
      std::ranges::any_of(tasks_, [](const Task& each) { return each.parent_status.has_value(); }))
    links_.publish_soon();
  else
    step_.state.stage = exec::StepStage::ending;
}

void Tasks::mark_killed() {
  for (std::size_t task = 0; task < tasks_.size(); ++task)
    if (is_alive(task)) tasks_[task].killed_by_request = true;
}

void Tasks::abandon() {
  for (std::size_t task = 0; task < tasks_.size(); ++task) {
    if (!is_alive(task)) continue;
    step_.pids[task] = 0;
    tasks_[task].started_by.reset();
    tasks_[task].parent_status.reset();
    step_.state.tasks[task].exited = true;
    step_.state.tasks[task].wait_status = SIGKILL;
  }
}

std::uint32_t Tasks::step_status() const {
  if (stream_error_ != 0) return stream_error_;
  if (!step_.launch.node_fault.empty()) return W_EXITCODE(1, 0);  // slurmctld does not requeue a job that "succeeded"
  if (step_.is_extern() || tasks_.empty()) return 0;
  std::optional<std::uint32_t> status;
  for (std::size_t task = 0; task < tasks_.size(); ++task) {
    if (tasks_[task].killed_by_request) continue;
    const std::uint32_t of_task = step_.state.tasks[task].wait_status;
    if (WIFSIGNALED(static_cast<int>(of_task))) return of_task;
    status = std::max(status.value_or(0), of_task);
  }
  return status.value_or(step_.state.tasks.front().wait_status);
}

}  // namespace flurm::stepd
