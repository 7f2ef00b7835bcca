// stepd/supervisor.cpp — lifecycle and main loop; see supervisor.hpp.
#include "stepd/supervisor.hpp"

#include <fcntl.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ranges>

#include "codec/unpack.hpp"
#include "exec/job_helper_messages.hpp"
#include "exec/step_check.hpp"
#include "fmt/format.h"
#include "stepd/job_helper.hpp"
#include "stepd/process_title.hpp"
#include "stepd/start_check.hpp"

namespace flurm::stepd {
namespace {

/// Waits without dying with the daemon, so that a spare can tidy up when that is gone. Errors: as read_launch().
Result<exec::StepLaunch> await_launch(int daemon) {
  pollfd news{daemon, POLLIN, 0};
  while (poll(&news, 1, -1) < 0 && errno == EINTR) {
  }
  if ((news.revents & POLLHUP) != 0 || !die_with_daemon(daemon))
    return fail(Errc::closed, "standard input is not connected to a node daemon");
  return read_launch(daemon);
}

void lock_memory(const Step& step) {
  if (step.launch.locked_memory == exec::LockedMemory::none) return;
  if (mlockall(MCL_CURRENT) != 0)
    return step.log(fmt::format("slurmstepd_memlock: memory is not locked: {}", std::strerror(errno)));
  if (step.launch.locked_memory != exec::LockedMemory::all) return;
  // Beyond a limit that binds us, later allocations would fail. Whether one does, only a try shows.
  rlimit limit{};
  if (getrlimit(RLIMIT_MEMLOCK, &limit) == 0 && mlockall(MCL_FUTURE | MCL_ONFAULT) == 0) {
    if (limit.rlim_cur == RLIM_INFINITY) return;
    void* const beyond = mmap(nullptr, limit.rlim_cur, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (beyond != MAP_FAILED && munmap(beyond, limit.rlim_cur) == 0) return;
  }
  (void)mlockall(MCL_CURRENT);
  step.log(
      "slurmstepd_memlock_all: only current memory is locked; locking future memory requires CAP_IPC_LOCK or an "
      "unlimited RLIMIT_MEMLOCK");
}

/// Calls `act` with the request in the frame, if that can be decoded.
template <class Request, class Act>
Errc with_request(const exec::StepFrameReader::Frame& frame, std::uint16_t version, Act act) {
  const auto request = codec::unpack<Request>(frame.body, version);
  return request ? act(*request) : Errc::einval;
}

}  // namespace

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

Supervisor::Supervisor(exec::StepLaunch launch, exec::Fd daemon, StepPlugins* plugins,
                       std::unique_ptr<SpareFiles> files)
    : step_(std::move(launch)),
      spare_files_(files && files->directory() == step_.launch.directory && is_one_of_many() ? std::move(files)
                                                                                             : nullptr),
      links_(step_, directory_, std::move(daemon), std::bind_front(&Supervisor::reply_to, this)),
      confinement_(step_, links_),
      containers_(step_, confinement_),
      streams_(step_, confinement_, containers_),
      spank_(step_, containers_, streams_, plugins),
      x11_(step_, confinement_, containers_),
      pmi_(step_, links_, confinement_, containers_, streams_),
      epilogs_(step_, confinement_, containers_, streams_, spank_),
      tasks_(step_, links_, confinement_, containers_, streams_, epilogs_, [this](Errc error) { fail_launch(error); }),
      control_(
          step_, links_, confinement_, streams_, tasks_, [this] { return stop_servers(); }, [this] { finish(); }),
      sampling_(step_, confinement_, streams_, control_),
      slurm_socket_(step_, links_, confinement_, containers_, streams_, pmi_, control_, spare_files_.get()),
      // Tasks precedes Streams, so that our lines about a task's start precede its output, and DaemonLinks follows, so
      // that the output precedes the notice of a signal. In reverse, plugins finish before the usage is measured, and
      // the streams are closed after both.
      parts_{&confinement_, &containers_, &tasks_,   &streams_, &sampling_, &spank_,
             &x11_,         &pmi_,        &epilogs_, &control_, &links_,    &slurm_socket_} {
  files.reset();  // now, for a parameter may live as long as the step
}

Supervisor::Spare Supervisor::run() {
  if (const auto ready = set_up(); !ready) {
    step_.log(ready.error().text);
    fail_launch(ready.error().code);
  } else if (const auto started = start(); !started) {
    step_.log(started.error().text);
    slurm_socket_.start_listening();
    fail_launch(started.error().code);
  }
  loop();
  if (!stays_) return {};
  return {.daemon = links_.connections().front().take_socket(), .files = std::move(spare_files_)};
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
  confinement_.oom_shield().raise();

  FLURM_TRY(directory_, StepDirectory::open(step_.launch, spare_files_.get()));
  listener_ = directory_->take_listener();
  // nss_slurm would ask here for the programs that we wait for before the tasks begin, and nobody would answer.
  if (!step_.launch.names) slurm_socket_.start_listening();
  lock_memory(step_);
  return {};
}

Result<void> Supervisor::start() {
  exec::StepLaunch& launch = step_.launch;
  // Each script would exit with EACCES. A plugin may run it in another way.
  if (!launch.script.empty() && !launch.spank && directory_->forbids_execution()) {
    launch.node_fault = "SlurmdSpoolDir is on a file system that is mounted with noexec";
    return fail(Errc::node_create_batch_script, "{}", launch.node_fault);
  }
  if (!launch.script.empty()) FLURM_TRY_VOID(directory_->write_script(launch));
  FLURM_TRY_VOID(begin());
  // A restarted daemon would not find a step without a state file. A batch step has one by now.
  if (const auto written = step_.is_batch() ? Result<void>() : directory_->write_state(step_.state); !written)
    return fail(Errc::node_create_batch_dir, "{}", written.error().text);
  FLURM_TRY_VOID(start_parts());
  launch.script.clear();
  launch.script.shrink_to_fit();
  sampling_.start_timers();
  links_.publish();
  return {};
}

/// From here on the task may have run: the order is taken, and this process outlives the daemon.
Result<void> Supervisor::begin() {
  prctl(PR_SET_PDEATHSIG, 0);
  // The order for any other step is srun's, which sees by itself that it came to nothing.
  if (step_.is_batch()) FLURM_TRY_VOID(directory_->begin(step_.launch.key));
  has_begun_ = true;
  return {};
}

/// Everything is connected before the first task runs, so that none of its output is lost.
Result<void> Supervisor::start_parts() {
  for (StepPart* part : parts_) FLURM_TRY_VOID(part->prepare());
  for (StepPart* part : parts_) FLURM_TRY_VOID(part->start());
  std::vector<exec::TaskSpec> specs(step_.pids.size());
  std::vector<exec::Fd> task_ends;
  for (std::size_t task = 0; task < specs.size(); ++task) {
    specs[task].local_id = task;
    for (StepPart* part : parts_) FLURM_TRY_VOID(part->prepare_task(specs[task], task_ends));
  }
  for (StepPart* part : parts_) FLURM_TRY_VOID(part->before_fork());
  return tasks_.fork_all(specs, spank_);
}

void Supervisor::fail_launch(Errc error) {
  if (step_.launch_error == Errc::success) step_.launch_error = error;
  step_.has_task_processes() ? control_.begin_termination(0) : finish();
}

// --- the loop -----------------------------------------------------------------------------------------------------

void Supervisor::loop() {
  while (!is_released_) {
    // Without a socket nobody could come back to release us. After a shutdown, the next daemon reads the state file.
    if (links_.connections().empty() && (!listener_ || (is_shutting_down_ && step_.state.end))) return;
    std::vector<pollfd> waits{{children_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}};
    for (StepPart* part : parts_) part->add_waits(waits);
    if (poll(waits.data(), waits.size(), Timer::timeout_ms(step_.timers)) < 0) {
      if (errno != EINTR) return;
      continue;
    }
    for (StepPart* part : parts_) part->handle(waits);
    if (is_released_) return;
    tasks_.release_if_files_open();
    if (waits[0].revents != 0) reap();
    if (waits[1].revents != 0) accept_daemon();
    Timer::run_expired(step_.timers);
    if (step_.state.stage == exec::StepStage::ending) clean_up();
    slurm_socket_.proxy().update();
    std::erase_if(links_.connections(), [](const Connection& connection) { return !connection.is_open(); });
  }
}

void Supervisor::reap() {
  signalfd_siginfo received;
  while (read(children_.get(), &received, sizeof received) > 0) {
    if (received.ssi_signo == SIGTERM && received.ssi_code == SI_USER && received.ssi_pid == 1) shut_down();
  }
  while (true) {
    siginfo_t next{};
    // The subreaper without children has no descendants.
    step_.is_childless = waitid(P_ALL, 0, &next, WEXITED | WNOHANG | WNOWAIT) != 0 && errno == ECHILD;
    if (next.si_pid == 0 && !step_.launch.for_debugger) break;
    if (!step_.task_of(next.si_pid)) tasks_.read_all_reports();  // a sibling may end before we have read who it is
    if (next.si_pid != 0) sampling_.measure_zombie(next.si_pid);
    int status = 0;
    rusage used{};
    const pid_t pid = wait4(next.si_pid != 0 ? next.si_pid : -1, &status, WNOHANG, &used);
    if (pid < 0 && errno == EINTR) continue;
    if (pid <= 0) break;
    if (WIFSTOPPED(status)) {  // only a traced child reports that
      exec::wait_for_debugger(pid, status);
      continue;
    }
    sampling_.measure_reaped(pid, used);
    for (StepPart* part : parts_) part->reaped(pid, status);
  }
  tasks_.complete_childless();
  confinement_.check_oom_kill_step();
}

void Supervisor::accept_daemon() {
  exec::Fd fd(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!fd) return;
  ucred peer{};
  socklen_t length = sizeof peer;
  if (getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &length) != 0 || (peer.uid != 0 && peer.uid != geteuid()))
    return step_.log("connection from uid " + std::to_string(peer.uid) + " refused");
  slurm_socket_.proxy().note_flurmnd();
  pmi_.resend(links_.greet(std::move(fd)));
}

exec::StepReply Supervisor::reply_to(const exec::StepFrameReader::Frame& frame, std::uint16_t version) {
  if (frame.type == exec::StepFrame::query) return {.rc = 0, .state = sampling_.measured_state()};
  exec::StepReply reply{.rc = static_cast<std::int32_t>(execute(frame, version)), .state = std::nullopt};
  if (frame.type == exec::StepFrame::attach) reply.state = step_.state;
  return reply;
}

Errc Supervisor::execute(const exec::StepFrameReader::Frame& frame, std::uint16_t version) {
  using exec::StepFrame;
  switch (frame.type) {
    case StepFrame::signal:
      return with_request<exec::StepSignal>(frame, version, [&](const auto& m) { return control_.signal(m); });
    case StepFrame::terminate:
      return with_request<exec::StepTerminate>(frame, version, [&](const auto& m) { return control_.terminate(m); });
    case StepFrame::suspend:
      return control_.suspend();
    case StepFrame::resume:
      return control_.resume();
    case StepFrame::attach:
      return with_request<exec::StepAttach>(frame, version, [&](const auto& m) { return streams_.attach(m.client); });
    case StepFrame::pmi:
      return with_request<exec::StepPmiData>(frame, version, [&](const auto& m) { return pmi_.receive(m.data); });
    case StepFrame::parcel_sent:
      return with_request<exec::StepParcelSent>(frame, version, [&](const auto& m) { return pmi_.delivered(m); });
    case StepFrame::relayed_answer:
      return with_request<exec::StepRelayedAnswer>(frame, version,
                                                   [&](const auto& m) { return slurm_socket_.proxy().respond(m); });
    case StepFrame::notify:
      return with_request<exec::StepNotify>(frame, version, [&](const auto& m) {
        streams_.tell_user(m.text);
        return Errc::success;
      });
    case StepFrame::limit_memory:
      return with_request<exec::StepMemoryLimit>(frame, version, [&](const auto& m) {
        step_.launch.job_memory_mib = m.job_mib;
        return Errc::success;
      });
    case StepFrame::ask_output:
      report_output();
      return Errc::success;
    case StepFrame::told:
      return with_request<exec::StepTold>(frame, version, [&](const auto& m) {
        exec::note_told(step_.state, m);
        links_.write_state();
        return Errc::success;
      });
    case StepFrame::release:
      return release();
    default:
      return Errc::einval;
  }
}

void Supervisor::report_output() {
  const std::string body = codec::pack(streams_.output(), exec::kStepProtocol);
  for (Connection& connection : links_.connections()) connection.send_with_next(exec::StepFrame::output, body);
}

// --- the end ------------------------------------------------------------------------------------------------------

/// SIGTERM from init, which sends it to the tasks as well: the host or the scope is stopping.
void Supervisor::shut_down() {
  if (std::exchange(is_shutting_down_, true) || step_.state.end) return;
  step_.log("terminating the step: the node is shutting down, or its scope was stopped");
  control_.kill_after(step_.launch.kill_wait_s);
}

bool Supervisor::stop_servers() {
  bool is_any_left = false;
  for (StepPart* part : parts_) is_any_left = part->stop_server() || is_any_left;
  return is_any_left;
}

/// The tasks have ended: kills what they left behind, then waits for the streams.
void Supervisor::clean_up() {
  if (epilogs_.is_running() || step_.state.end) return;
  if (!step_.is_childless || (step_.has_foreign_processes && !confinement_.tracker()->empty()))
    return control_.kill_leftovers();
  if (!std::exchange(are_processes_gone_, true))
    for (StepPart* part : std::views::reverse(parts_)) part->processes_gone();
  if (streams_.drain(!pmi_.has_undelivered())) finish();
}

void Supervisor::finish() {
  if (step_.state.end) return;
  if (directory_ && !has_begun_ && !begin()) {  // what was given up meanwhile has been reported
    is_released_ = true;
    return;
  }
  exec::StepEnd& end = step_.state.end.emplace();
  end.slurm_rc = static_cast<std::int32_t>(step_.launch_error);
  end.node_fault = step_.launch.node_fault;
  end.wait_status = sampling_.exceeded_memory() ? std::uint32_t{exec::kSignalOutOfMemory} : tasks_.step_status();
  for (StepPart* part : std::views::reverse(parts_)) part->finish();
  for (StepPart* part : parts_) part->remove();
  step_.state.stage = exec::StepStage::ended;
  const bool has_script = directory_ && step_.is_batch();
  if (has_script) directory_->remove_script();
  report_output();
  links_.publish(exec::StepFrame::ended);
  // A controller usually has the status sooner, and then releases the step, so short jobs do not wait for the disk.
  constexpr std::uint64_t kSyncAfterMs = 500;
  if (has_script) sync_timer_.start(kSyncAfterMs);
}

void Supervisor::sync_state() {
  if (const auto synced = directory_->sync_state(); !synced) step_.log(synced.error().text);
}

Errc Supervisor::release() {
  if (!step_.state.end) return Errc::einval;
  is_released_ = true;
  stays_ = may_stay();
  const bool keeps_files = stays_ && directory_ && is_one_of_many() && !control_.was_terminated();
  if (keeps_files && !spare_files_) spare_files_ = std::make_unique<SpareFiles>(step_.launch.directory);
  // Slurm's socket goes first: without our own beside it, it would pass for a slurmstepd's.
  slurm_socket_.stop_listening(keeps_files ? spare_files_.get() : nullptr);
  if (keeps_files)
    directory_->leave_to(*spare_files_, std::move(listener_));
  else if (directory_)
    directory_->remove();
  if (stays_) links_.connections().front().send_with_next(exec::StepFrame::stays);  // the reply
  return Errc::success;
}

/// Most jobs end with their first step; after a second one a third is likely.
bool Supervisor::is_one_of_many() const {
  return step_.launch.key.step_id > 0 && step_.launch.key.step_id < kInteractiveStep;
}

/// Whether this process is as good as a new one, and has no connection but to the daemon that started it.
bool Supervisor::may_stay() {
  // A task begins as a copy of us, which counts for its MaxRSS.
  constexpr std::size_t kHeapMax = 512 << 10;
  const exec::StepLaunch& launch = step_.launch;
  const bool is_changed =
      spank_.is_used() || launch.locked_memory != exec::LockedMemory::none || launch.space || launch.imex_channel;
  const bool had_company = links_.has_greeted() || slurm_socket_.proxy().is_under_slurmd() ||
                           step_.has_foreign_processes || launch.pmix || launch.x11;
  return !is_changed && !had_company && !streams_.may_hang() && step_.is_childless &&
         !step_.state.end->left_processes && step_.launch_error == Errc::success && !is_shutting_down_ &&
         mallinfo2().arena <= kHeapMax;
}

}  // namespace flurm::stepd
