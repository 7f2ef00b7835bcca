// stepd/supervisor.cpp — lifecycle and main loop; see supervisor.hpp.
#include "stepd/supervisor.hpp"

#include <fcntl.h>
#include <linux/openat2.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "exec/job_helper_messages.hpp"
#include "exec/job_space.hpp"
#include "exec/pmix_directory.hpp"
#include "exec/process_namespaces.hpp"
#include "exec/process_table.hpp"
#include "exec/step_check.hpp"
#include "fmt/format.h"
#include "stepd/announcement.hpp"
#include "stepd/imex_channel.hpp"
#include "stepd/job_helper.hpp"
#include "stepd/process_title.hpp"
#include "stepd/start_check.hpp"

namespace flurm::stepd {
namespace {

using exec::StepStage;

constexpr std::uint64_t kKillPauseFirstMs = 20, kKillPauseMaxMs = 1000;
/// How long clients may take to get what the tasks wrote last (slurm 22.05 slurmstepd/mgr.c, _wait_for_io).
constexpr std::uint64_t kDrainMs = 300'000;
constexpr std::uint64_t kDrainPauseMaxMs = 50;

TimeS wall_clock() { return TimeS{std::time(nullptr)}; }

/// Waits without dying with the daemon, so that a spare can tidy up when that is gone. Errors: as read_launch().
Result<exec::StepLaunch> await_launch(int daemon) {
  pollfd news{daemon, POLLIN, 0};
  while (poll(&news, 1, -1) < 0 && errno == EINTR) {
  }
  if ((news.revents & POLLHUP) != 0 || !die_with_daemon(daemon))
    return fail(Errc::closed, "standard input is not connected to a node daemon");
  return read_launch(daemon);
}

}  // namespace

std::uint64_t monotonic_ms() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return static_cast<std::uint64_t>(now.tv_sec) * 1000 + static_cast<std::uint64_t>(now.tv_nsec) / 1'000'000;
}

int run_supervisor(char** argv, StepPlugins* plugins) {
  if (argv[1] != nullptr && argv[1] == exec::kJobHelperOption) return run_job_helper();
  if (argv[1] != nullptr && argv[1] == exec::kCheckOption) return run_start_check(argv + 2);
  if (getpid() == 1 && std::string_view(argv[0]).ends_with(exec::kInitTitleEnd)) return exec::run_namespace_init();
  Supervisor::Spare spare{.daemon = exec::Fd(fcntl(0, F_DUPFD_CLOEXEC, 3)), .files = nullptr};
  exec::Fd null(open("/dev/null", O_RDWR | O_CLOEXEC));
  if (!spare.daemon || !null || dup2(null.get(), 0) < 0 || !die_with_daemon(spare.daemon.get())) return 1;
  std::optional<ProcessTitle> title;  // of one that has had a step
  while (true) {
    auto launch = title ? await_launch(spare.daemon.get()) : read_launch(spare.daemon.get());
    if (!launch && title) return 0;  // we are not needed
    if (!launch) {
      (void)exec::write_all(2, fmt::format("flurmstepd: {}\n", launch.error().text));
      return 1;
    }
    if (title) title->set(exec::supervisor_title(launch->key));
    spare = Supervisor(std::move(*launch), std::move(spare.daemon), plugins, std::move(spare.files)).run();
    if (!spare.daemon) return 0;
    if (!title) title.emplace(argv);
    title->set("flurmstepd: [spare]");
  }
}

bool die_with_daemon(int socket) {
  ucred daemon{};
  socklen_t length = sizeof daemon;
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &daemon, &length) != 0)
    return false;
  return getppid() == daemon.pid;  // else it died before the kernel was told
}

Result<exec::StepLaunch> read_launch(int fd) {
  FLURM_TRY(const auto frame, read_frame(fd, exec::kLinkFrameMax));
  if (frame.type != exec::StepFrame::launch) return fail(Errc::corrupt, "not a launch request");
  return exec::unpack_launch(frame.body);
}

Supervisor::Supervisor(exec::StepLaunch launch, exec::Fd daemon, StepPlugins* plugins, std::unique_ptr<SpareFiles> files)
    : launch_(std::move(launch)),
      plugins_(launch_.spank ? plugins : nullptr),
      io_(launch_.line_buffered),
      started_at_(wall_clock()),
      energy_(launch_.energy_types, monotonic_ms(), "/sys", {launch_.readings_directory, launch_.devices.gpus}) {
  connections_.emplace_back(std::move(daemon), launch_.protocol);
  if (files && files->directory() == launch_.directory && is_one_of_many()) spare_files_ = std::move(files);
  files.reset();  // now, for a parameter may live as long as the step
  getrusage(RUSAGE_CHILDREN, &of_earlier_steps_);
  if (const char* conf_file = std::getenv("SLURM_CONF")) conf_file_ = conf_file;
  if (launch_.client) {
    clients_.push_back(*launch_.client);
    clients_.back().io_key.clear();
  }
  tasks_.resize(launch_.tasks.size());
  for (std::size_t i = 0; i < tasks_.size(); ++i) {
    tasks_[i].state.global_id = launch_.tasks[i].global_id;
    if (!launch_.tasks[i].argv.empty()) tasks_[i].state.program = launch_.tasks[i].argv.front();
  }
}

Supervisor::~Supervisor() = default;

Supervisor::Spare Supervisor::run() {
  if (auto ready = set_up(); !ready) {
    log_line(ready.error().text);
    finish(static_cast<std::int32_t>(ready.error().code));
  } else if (auto started = start(); !started) {
    log_line(started.error().text);
    open_api();
    fail_launch(static_cast<std::int32_t>(started.error().code));
  }
  loop();
  if (!stays_) return {};
  return {.daemon = connections_.front().take_socket(), .files = std::move(spare_files_)};
}

Result<void> Supervisor::set_up() {
  // `systemctl kill` sends the daemon's signals to every process of its unit.
  for (const int ignored : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGPIPE, SIGTSTP, SIGTTIN, SIGTTOU, SIGUSR1, SIGUSR2})
    signal(ignored, SIG_IGN);
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  sigaddset(&child, SIGTERM);
  sigprocmask(SIG_BLOCK, &child, nullptr);
  children_ = exec::Fd(signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK));
  if (!children_) return fail(Errc::node_setup_environment, "signalfd: {}", std::strerror(errno));
  oom_shield_.raise();

  FLURM_TRY(directory_, StepDirectory::open(launch_, spare_files_.get()));
  listener_ = directory_->take_listener();
  // nss_slurm would ask here for the programs that we wait for before the tasks begin, and nobody would answer.
  if (!launch_.names) open_api();
  lock_memory();
  return {};
}

void Supervisor::lock_memory() const {
  if (launch_.locked_memory == exec::LockedMemory::none) return;
  if (mlockall(MCL_CURRENT) != 0)
    return log_line(fmt::format("slurmstepd_memlock: memory is not locked: {}", std::strerror(errno)));
  if (launch_.locked_memory != exec::LockedMemory::all) return;
  // Beyond a limit that binds us, later allocations would fail. Whether one does, only a try shows.
  rlimit limit{};
  if (getrlimit(RLIMIT_MEMLOCK, &limit) == 0 && mlockall(MCL_FUTURE | MCL_ONFAULT) == 0) {
    if (limit.rlim_cur == RLIM_INFINITY) return;
    void* const beyond = mmap(nullptr, limit.rlim_cur, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (beyond != MAP_FAILED && munmap(beyond, limit.rlim_cur) == 0) return;
  }
  (void)mlockall(MCL_CURRENT);
  log_line(
      "slurmstepd_memlock_all: only current memory is locked; locking future memory requires CAP_IPC_LOCK or an "
      "unlimited RLIMIT_MEMLOCK");
}

Result<void> Supervisor::start() {
  // Each script would exit with EACCES. A plugin may run it in another way.
  if (!launch_.script.empty() && !launch_.spank && directory_->forbids_execution()) {
    launch_.node_fault = "SlurmdSpoolDir is on a file system that is mounted with noexec";
    return fail(Errc::node_create_batch_script, "{}", launch_.node_fault);
  }
  if (!launch_.script.empty()) FLURM_TRY_VOID(directory_->write_script(launch_));
  FLURM_TRY_VOID(begin());
  // A restarted daemon would not find a step without a state file. A batch step has one by now.
  if (const auto written = is_batch() ? Result<void>() : directory_->write_state(state()); !written)
    return fail(Errc::node_create_batch_dir, "{}", written.error().text);
  leave_daemon_cgroups();
  // The init process of a PID namespace outlives this step, so it must not start in the step's cgroup.
  if (launch_.space && launch_.space->pid_namespace) FLURM_TRY_VOID(open_namespaces());
  FLURM_TRY_VOID(confine());
  FLURM_TRY_VOID(open_namespaces());
  tracker_->set_namespace_init(namespaces_.init);
  if (launch_.imex_channel) FLURM_TRY_VOID(mount_imex_channel(*launch_.imex_channel, space_.get()));
  FLURM_TRY_VOID(begin_plugins());
  if (launch_.x11) show_display();
  FLURM_TRY_VOID(start_tasks());
  launch_.script.clear();
  launch_.script.shrink_to_fit();
  if (launch_.sample_interval_s != 0) sample_at_ms_ = monotonic_ms() + launch_.sample_interval_s * 1000;
  if (!launch_.energy_types.empty()) energy_at_ms_ = monotonic_ms() + exec::EnergyMeter::kPauseMaxMs;
  tell_daemons();
  return {};
}

/// From here on the task may have run: the order is taken, and this process outlives the daemon.
Result<void> Supervisor::begin() {
  prctl(PR_SET_PDEATHSIG, 0);
  // The order for any other step is srun's, which sees by itself that it came to nothing.
  if (is_batch()) FLURM_TRY_VOID(directory_->begin(launch_.key));
  begun_ = true;
  return {};
}

// --- the end ------------------------------------------------------------------------------------------------------

void Supervisor::reap() {
  signalfd_siginfo drained;
  while (read(children_.get(), &drained, sizeof drained) > 0) {
    if (drained.ssi_signo == SIGTERM && drained.ssi_code == SI_USER && drained.ssi_pid == 1) shut_down();
  }
  while (true) {
    siginfo_t next{};
    // The subreaper without children has no descendants.
    everyone_gone_ = waitid(P_ALL, 0, &next, WEXITED | WNOHANG | WNOWAIT) != 0 && errno == ECHILD;
    if (next.si_pid == 0 && !launch_.for_debugger) break;
    auto ended = std::ranges::find(tasks_, next.si_pid, &Task::pid);
    if (ended == tasks_.end()) {  // a sibling may end before we have read who it is
      for (Task& task : tasks_) take_reports(task);
      ended = std::ranges::find(tasks_, next.si_pid, &Task::pid);
    }
    if (next.si_pid != 0 && ended != tasks_.end()) measure_zombie(*ended);
    int status = 0;
    rusage used{};
    const pid_t pid = wait4(next.si_pid != 0 ? next.si_pid : -1, &status, WNOHANG, &used);
    if (pid < 0 && errno == EINTR) continue;
    if (pid <= 0) break;
    if (WIFSTOPPED(status)) {  // of children only what is traced is told of
      exec::wait_for_debugger(pid, status);
      continue;
    }
    reaped_rss_kib_ = std::max(reaped_rss_kib_, static_cast<std::uint64_t>(used.ru_maxrss));
    if (tracker_) tracker_->forget(pid);
    if (x11_ && pid == x11_->pid()) x11_.reset();
    for (Task& task : tasks_) {
      if (task.pid != pid) continue;
      measure_ended(task, used);
      parent_exited(task, status);
    }
    if (pid == epilog_pid_) {
      epilog_pid_ = 0;
      epilog_kill_at_ms_ = 0;
      if (status != 0) tell_user(fmt::format("TaskEpilog failed status={}", status));
      next_epilog();
    }
  }
  end_childless_tasks();
  check_oom_kill_step();
}

/// The tasks have ended: kills what they left behind, then waits for the streams.
void Supervisor::clean_up() {
  if (epilog_pid_ != 0 || end_) return;
  if (!everyone_gone_ || (adopted_ && !tracker_->empty())) {  // what was adopted is nobody's child here
    if (kill_pause_ms_ == 0) kill_everything();  // first attempt; the timer repeats it
    return;
  }
  if (!std::exchange(wound_up_, true)) {
    for (std::size_t i = 0; i < tasks_.size(); ++i) tell_plugins_of_end(i);  // of those whose epilogs were not run
    if (tracker_ && tracker_->out_of_memory()) {
      tell_user(
          fmt::format("Detected oom-kill event(s) in StepId={}. Some of your processes may have been killed by the "
                      "cgroup out-of-memory handler.",
                      step_text()));
      over_memory_ = true;
    }
    io_.end_lines();
    kill_at_ms_ = give_up_at_ms_ = 0;
    if (drained_by_ms_ == 0) drained_by_ms_ = monotonic_ms() + kDrainMs;
  }
  bool asks_again = false;
  const std::uint64_t now = monotonic_ms();
  // A file server may come back: output is given up only for whoever wants the step gone.
  if (!end_ordered_ && io_.files_behind()) drained_by_ms_ = now + kDrainMs;
  if (job_restarts_) io_.drop_unreachable_clients();
  const bool others_wait = pmix_ && !pmix_->waiting().empty();  // for what this node has to say
  if ((io_.drained(asks_again) && !others_wait) || drained_by_ms_ <= now) return finish(launch_rc_);
  drain_pause_ms_ = std::min(drain_pause_ms_ * 2, kDrainPauseMaxMs);
  look_again_at_ms_ = asks_again || job_restarts_ ? now + drain_pause_ms_ : 0;
}

void Supervisor::finish(std::int32_t slurm_rc) {
  if (end_) return;
  if (directory_ && !begun_ && !begin()) {  // what was given up meanwhile has been reported
    released_ = true;
    return;
  }
  if (std::exchange(plugins_begun_, false)) plugins_->end();
  end_.emplace();
  end_->slurm_rc = slurm_rc;
  end_->ended_at = TimeS{static_cast<std::int64_t>(monotonic_ms() / 1000)};
  end_->aborted = aborted_;
  end_->left_processes = left_processes_;
  end_->node_fault = launch_.node_fault;
  for (std::size_t task = 0; task < tasks_.size(); ++task) read_counters(task, tasks_[task].state.usage);
  end_->usage = usage_now();
  end_->usage.rss_total_bytes = 0;
  end_->wait_status = over_memory_ ? std::uint32_t{exec::kSignalOutOfMemory} : step_status();
  close_files();
  io_.close();
  helper_cgroups_.remove();
  if (tracker_) tracker_->remove();
  if (launch_.pmix)
    exec::remove_pmix_directory(exec::pmix_directory(launch_.directory, launch_.key, launch_.mpi_job_id));
  x11_.reset();
  window_.close();
  stage_ = StepStage::ended;
  kill_at_ms_ = stop_at_ms_ = sample_at_ms_ = exits_told_at_ms_ = drained_by_ms_ = look_again_at_ms_ = energy_at_ms_ =
      give_up_at_ms_ = oom_check_at_ms_ = 0;
  if (directory_ && is_batch()) directory_->remove_script();
  publish(exec::StepFrame::ended);
  // A controller usually has the status sooner, and then releases the step, so short jobs do not wait for the disk.
  constexpr std::uint64_t kSyncAfterMs = 500;
  if (directory_ && is_batch()) sync_at_ms_ = monotonic_ms() + kSyncAfterMs;
}

// --- telling ------------------------------------------------------------------------------------------------------

exec::StepState Supervisor::state() const {
  exec::StepState state;
  state.key = launch_.key;
  state.uid = launch_.user.uid;
  state.gid = launch_.user.gid;
  state.supervisor_pid = static_cast<std::uint32_t>(getpid());
  static const auto self = exec::process_info(getpid());
  state.supervisor_start_ticks = self ? self->start_ticks : 0;
  for (const Task& task : tasks_) state.tasks.push_back(task.state);
  state.node_rank = launch_.node_rank;
  state.node_count = launch_.node_count;
  state.node_above = launch_.node_above;
  state.profile_interval_s = launch_.profile_interval_s;
  state.profile = launch_.profile;
  state.sluid = launch_.sluid;
  state.devices = launch_.devices;  // the next daemon must know that the job has GPUs
  state.mpi_job_id = launch_.mpi_job_id;
  state.het_job_id = launch_.het_job_id;
  if (launch_.cgroup) state.cgroup = launch_.cgroup->path;
  state.clients = clients_;
  state.launch_told = launch_told_;
  state.kill_wanted = kill_wanted_;
  state.kill_is_success = kill_is_success_;
  state.kills_gently = kill_wanted_ && !oom_killed_step_;
  state.x11_display = x11_ ? x11_->display() : std::uint16_t{0};
  state.xauthority = x11_ ? x11_->xauthority() : "";
  state.started_at = started_at_;
  state.stage = stage_;
  state.suspended = suspended_;
  state.usage = peak_;
  state.end = end_;
  return state;
}

void Supervisor::write_state(const exec::StepState& now) {
  if (!directory_) return;
  if (auto written = directory_->write_state(now); !written) log_line(written.error().text);
}

void Supervisor::log_line(const std::string& text) const {
  std::string line = fmt::format("{} flurmstepd[{}] ", local_time_text(wall_clock()), step_text());
  constexpr std::size_t kLoggedMax = 4096;  // `scontrol notify` is logged, too
  for (const unsigned char c : text.substr(0, kLoggedMax))  // it may hold a user's path, which must not begin a line of its own
    line += c < ' ' || c == 0x7f ? fmt::format("\\x{:02x}", c) : std::string(1, static_cast<char>(c));
  line += '\n';
  if (launch_.log_file.empty()) {
    (void)exec::write_all(2, line);
    return;
  }
  // Plugins log from inside the job's mount namespace, where the path may lead into a directory of the user.
  constexpr int kFlags = O_WRONLY | O_APPEND | O_CREAT | O_NOCTTY | O_CLOEXEC;
  const open_how how{.flags = kFlags, .mode = 0600, .resolve = RESOLVE_IN_ROOT};
  const char* const path = launch_.log_file.c_str();
  const exec::Fd file(host_root_ ? static_cast<int>(syscall(SYS_openat2, host_root_.get(), path, &how, sizeof how))
                                 : open(path, kFlags, 0600));
  if (file) (void)exec::write_all(file.get(), line);
}

void Supervisor::tell_daemons() {
  exits_told_at_ms_ = 0;
  publish(exec::StepFrame::state);
}

/// The spool first: a daemon acts on what it is told, and the next one must find as much.
void Supervisor::publish(exec::StepFrame as) {
  const exec::StepState now = state();
  write_state(now);
  for (Connection& connection : connections_) connection.send(as, now);
}

// --- the loop -----------------------------------------------------------------------------------------------------

int Supervisor::poll_timeout_ms() const {
  std::uint64_t next = ~std::uint64_t{0};
  for (const std::uint64_t at :
       {kill_at_ms_, stop_at_ms_, sample_at_ms_, epilog_kill_at_ms_, exits_told_at_ms_, wound_up_ ? drained_by_ms_ : 0,
        look_again_at_ms_, energy_at_ms_, give_up_at_ms_, deputy_at_ms_, oom_check_at_ms_, orphan_check_at_ms_,
        sync_at_ms_}) {
    if (at != 0) next = std::min(next, at);
  }
  if (next == ~std::uint64_t{0}) return -1;
  const std::uint64_t now = monotonic_ms();
  return next > now ? static_cast<int>(std::min<std::uint64_t>(next - now, 60'000)) : 0;
}

void Supervisor::handle_timers() {
  const std::uint64_t now = monotonic_ms();
  if (sync_at_ms_ != 0 && sync_at_ms_ <= now && !released_) {
    sync_at_ms_ = 0;
    if (const auto synced = directory_->sync_state(); !synced) log_line(synced.error().text);
  }
  if (kill_at_ms_ != 0 && kill_at_ms_ <= now) kill_everything();
  if (give_up_at_ms_ != 0 && give_up_at_ms_ <= now) give_up();
  if (epilog_kill_at_ms_ != 0 && epilog_kill_at_ms_ <= now) {
    epilog_kill_at_ms_ = 0;
    if (epilog_pid_ > 0) exec::signal_child_group(epilog_pid_, SIGKILL);
  }
  if (stop_at_ms_ != 0 && stop_at_ms_ <= now) {
    stop_at_ms_ = 0;
    if (suspended_) set_frozen(true);
  }
  if (oom_check_at_ms_ != 0 && oom_check_at_ms_ <= now) check_oom_kill_step();
  if (orphan_check_at_ms_ != 0 && orphan_check_at_ms_ <= now) end_childless_tasks();
  if (exits_told_at_ms_ != 0 && exits_told_at_ms_ <= now) tell_daemons();
  if (sample_at_ms_ != 0 && sample_at_ms_ <= now) {
    sample_at_ms_ = now + launch_.sample_interval_s * 1000;
    sample();
  }
  if (energy_at_ms_ != 0 && energy_at_ms_ <= now) {
    energy_at_ms_ = now + exec::EnergyMeter::kPauseMaxMs;
    energy_.read(now);
  }
}

void Supervisor::kill_everything() {
  kill_pause_ms_ = kill_pause_ms_ == 0 ? kKillPauseFirstMs : std::min(kill_pause_ms_ * 2, kKillPauseMaxMs);
  const std::uint64_t now = monotonic_ms();
  kill_at_ms_ = now + kill_pause_ms_;
  if (give_up_at_ms_ == 0 && launch_.kill_patience_s != kNoVal32)
    give_up_at_ms_ = now + (std::uint64_t{launch_.kill_patience_s} + 1) * 1000;  // one more, as slurmstepd
  if (suspended_) set_frozen(false);
  suspended_ = false;
  for (const Task& task : tasks_) {
    if (task.pid > 0) exec::signal_child(task.pid, SIGKILL);  // it may not have joined the tracker yet
  }
  if (pmix_) pmix_->end(now);
  if (x11_) x11_->end(now);
  exec::ProcessTracker* const servers = helper_cgroups_.find(exec::HelperKind::servers);
  if (servers && !x11_ && !(pmix_ && pmix_->runs())) servers->kill_all();  // what they have started
  tracker_->kill_all();
}

/// What hangs in the kernel does not keep the job: the step ends without it, and the daemon sees to the node.
void Supervisor::give_up() {
  const std::string time = local_time_text(wall_clock());
  tell_user(unkillable_text({.job_id = launch_.key.job_id,
                             .step_id = launch_.key.step_id,
                             .node = launch_.node_name,
                             .local_time = time}));
  for (Task& task : tasks_) {
    if (!task.lives()) continue;
    task.pid = 0;
    task.started_by = nullptr;
    task.parent_status.reset();
    task.state.exited = true;
    task.state.wait_status = SIGKILL;
  }
  left_processes_ = true;
  finish(launch_rc_);
}

void Supervisor::loop() {
  while (!released_) {
    std::vector<pollfd> waiting{{children_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}, {window_.fd(), POLLIN, 0},
                                error_file_ ? error_file_->wait() : pollfd{-1, 0, 0}};
    // While siblings start, we wake for the end of their reports and not for each, and what they write waits.
    const bool siblings_start =
        std::ranges::any_of(tasks_, [](const Task& task) { return task.started_by != nullptr; });
    const short of_reports = siblings_start ? 0 : POLLIN;
    for (const Task& task : tasks_) waiting.push_back({task.report.get(), of_reports, 0});
    for (const Connection& connection : connections_) waiting.push_back(connection.wait());
    io_.add_waits(waiting, !siblings_start);
    if (pmi_) pmi_->add_waits(waiting);
    if (api_) api_->add_waits(waiting);
    if (pmi_api_) pmi_api_->add_waits(waiting);
    if (pmix_) waiting.push_back(pmix_->wait());
    // Without a socket nobody could come back to release us.
    if (!listener_ && connections_.empty()) return;
    if (shutting_down_ && end_ && connections_.empty()) return;  // the next daemon reads the state file
    if (poll(waiting.data(), waiting.size(), poll_timeout_ms()) < 0) {
      if (errno != EINTR) return;
      continue;
    }
    if (waiting[3].revents != 0) error_file_->handle();
    std::size_t i = 4;
    for (Task& task : tasks_) {  // before what it writes: our own lines about its start come first
      if (waiting[i++].revents != 0 || siblings_start) take_reports(task);
    }
    io_.handle(waiting);
    if (pmi_) pmi_->handle(waiting);
    if (pmi_ && pmi_->wants_step_killed() && !std::exchange(kill_wanted_, true)) tell_daemons();
    for (Connection& connection : connections_) {
      if (waiting[i++].revents != 0) handle_frames(connection);
    }
    if (stays_) return;
    if (api_) api_->handle(waiting);
    if (pmi_api_) pmi_api_->handle(waiting);
    if (pmix_ && waiting.back().revents != 0) handle_pmix();
    if (waiting[2].revents != 0 && window_.read_available() && tasks_.front().pid > 0) {
      exec::signal_child(tasks_.front().pid, SIGWINCH);
    }
    if (waiting[0].revents != 0) reap();
    if (waiting[1].revents != 0) accept_connection();
    handle_timers();
    if (stage_ == StepStage::ending) clean_up();
    look_after_deputy();
    std::erase_if(connections_, [](const Connection& connection) { return !connection.is_open(); });
  }
}

}  // namespace flurm::stepd
