// stepd/supervisor.hpp — the life of one step on one node: start its tasks, pass their streams on, serve requests about
// them, clean up, report the end. A batch step is one with a single task, whose streams are files.
#pragma once
#include <sys/resource.h>
#include <sys/types.h>

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exec/energy_meter.hpp"
#include "exec/job_space.hpp"
#include "exec/process_tracker.hpp"
#include "exec/slurm_socket.hpp"
#include "exec/step_messages.hpp"
#include "exec/task.hpp"
#include "stepd/connection.hpp"
#include "stepd/helper_cgroups.hpp"
#include "stepd/oom_shield.hpp"
#include "stepd/pmi_server.hpp"
#include "stepd/pmix_helper.hpp"
#include "stepd/step_api.hpp"
#include "stepd/step_directory.hpp"
#include "stepd/step_io.hpp"
#include "stepd/step_plugins.hpp"
#include "stepd/terminal.hpp"
#include "stepd/x11_helper.hpp"

namespace flurm::stepd {

/// A supervisor's whole life: the launch request comes over the socket that is standard input, and after a step that
/// has left nothing behind perhaps another. argv: of main(). plugins: of the site, or null. Returns the exit status of
/// the process.
int run_supervisor(char** argv, StepPlugins* plugins);

/// Until the step begins, this process dies with the daemon at the other end of the socket: the next daemon gives up
/// what has not begun, and nothing of it may be left. False: that daemon is gone.
bool die_with_daemon(int socket);
/// Reads the launch frame from a blocking socket. Errors: closed, corrupt.
Result<exec::StepLaunch> read_launch(int fd);

/// One step. Single-threaded until it closes its files; run() is the process's main loop.
///
///   starting ── tasks report their streams ──► running ── last task ends ──► ending ── processes gone, streams
///   passed on ──► ended
///
/// A launch that fails goes straight to `ended` with slurm_rc set, when no task was started; else through `ending`. One
/// that the daemon gave up before it began ends the process without a trace. In `ended` the process only waits for
/// release.
class Supervisor {
 public:
  /// `daemon`: the connection the launch came on. plugins, files (of the step before): may be null.
  Supervisor(exec::StepLaunch launch, exec::Fd daemon, StepPlugins* plugins = nullptr,
             std::unique_ptr<SpareFiles> files = nullptr);
  ~Supervisor();

  /// What a step leaves to the next one of this process.
  struct Spare {
    exec::Fd daemon;  ///< on which the next launch may come; none: the process is to end
    std::unique_ptr<SpareFiles> files;
  };
  Spare run();

 private:
  struct Task {
    pid_t pid = 0;  ///< 0: not started, or ended
    exec::Fd report;                   ///< its own reports and its siblings'
    const Task* started_by = nullptr;  ///< a sibling, until it has said who it is
    exec::Fd stderr_holder;            ///< has the file of its standard error in its queue, if that is needed later
    exec::TaskState state;
    bool streams_open = false;
    bool plugins_told = false;       ///< of its end
    bool killed_by_request = false;  ///< its status says how we ended it, not how it ended
    std::uint64_t clocked_us = 0;    ///< of CPU time, for which `cycles` were counted
    double cycles = 0;               ///< microseconds times frequency
    unsigned last_cpu = 0;           ///< of one that has ended
    std::optional<int> parent_status;  ///< --wait-for-children: it has exited, but some of its children have not

    bool lives() const { return pid > 0 || started_by != nullptr || parent_status; }
  };

  // Lifecycle (supervisor.cpp)
  Result<void> set_up();
  void lock_memory() const;
  Result<void> start();
  Result<void> begin();
  void loop();
  void reap();
  void clean_up();
  void finish(std::int32_t slurm_rc);
  void write_state(const exec::StepState& now);
  void publish(exec::StepFrame as);
  exec::StepState state() const;
  bool is_extern() const { return launch_.key.step_id == kExternStep; }
  bool is_batch() const { return launch_.key.step_id == kBatchStep; }
  SocketOwner socket_owner() const { return {launch_.user.uid, launch_.user.gid}; }
  std::string step_text() const { return exec::step_text(launch_.key); }
  void log_line(const std::string& text) const;
  void tell_daemons();
  int poll_timeout_ms() const;
  void handle_timers();

  // cgroups and namespaces (supervisor_confinement.cpp)
  void leave_daemon_cgroups();
  Result<void> open_namespaces();
  Result<void> confine();
  void check_oom_kill_step();
  void set_frozen(bool frozen);

  // The user's files (supervisor_files.cpp)
  Result<UserFile> start_writer(exec::UserProcess writer, const UserFile::Open& open);
  Result<int> labelled_file(const exec::UserPath& path);
  void tell_user(const std::string& text);
  void write_to_user(const std::string& line);
  void write_to_error_file(const std::string& line);
  void close_files();

  // What is used (supervisor_usage.cpp)
  exec::StepUsage usage_now();
  void measure_tasks();
  void measure_gpus(const std::map<pid_t, pid_t>& ancestors);
  static void measure_zombie(Task& task);
  void measure_ended(Task& task, const rusage& used) const;
  void read_counters(exec::TaskIndex task, exec::StepUsage& usage);
  bool needs_maxrss(const exec::StepUsage& usage) const;
  static void note_frequency(Task& task, unsigned cpu);
  void sample();
  std::uint64_t virtual_limit() const { return (launch_.memory_mib << 20) * launch_.virtual_percent / 100; }

  // Tasks (supervisor_tasks.cpp)
  Result<void> begin_plugins();
  bool ready_for_tasks();  ///< say the plugins
  void tell_plugins_of_end(std::size_t task);
  Result<void> start_tasks();
  Result<exec::UserProcess> server_process();
  void show_display();
  Result<exec::Fd> start_credential_helper();
  Result<void> fork_tasks(std::vector<exec::TaskSpec> specs);
  Result<void> fork_each(std::vector<exec::TaskSpec>& specs, exec::OfAllTasks& of_all);
  Result<void> connect_streams(std::size_t at, exec::TaskSpec& spec, std::vector<exec::Fd>& theirs);
  Result<void> connect_terminal(exec::TaskSpec& spec, const exec::TaskLaunch& plan, std::vector<exec::Fd>& theirs);
  Result<void> connect_client();
  void handle_pmix();
  void tell_abort(const exec::PmixAbort& abort);
  bool handle_report(Task& task);
  void take_reports(Task& task);
  void meet_sibling(const Task& first, const exec::TaskReport& report);
  void end_reports(Task& task);
  void streams_are_open(Task& task);
  void parent_exited(Task& task, int wait_status);
  void end_childless_tasks();
  void task_ended(Task& task, int wait_status);
  void next_epilog();
  void fail_launch(std::int32_t rc);
  std::uint32_t step_status() const;

  // Requests (supervisor_requests.cpp)
  void accept_connection();
  void greet(exec::Fd fd);
  void handle_frames(Connection& connection);
  exec::StepReply handle(const Connection& connection, const exec::StepFrameReader::Frame& frame);
  Errc signal_step(const exec::StepSignal& request);
  Errc terminate(const exec::StepTerminate& request);
  Errc suspend();
  Errc resume();
  Errc release();
  bool may_stay() const;
  bool is_one_of_many() const;
  Errc attach(const exec::StepAttach& request);
  Errc told(const exec::StepTold& request);
  Errc take_pmi(const exec::StepPmiData& request);
  void announce(std::uint16_t signal, const std::string& details);
  void begin_termination(std::uint32_t grace_s);
  void kill_after(std::uint32_t grace_s);
  void shut_down();
  void kill_everything();
  void give_up();
  int deliver(int signal);

  // Slurm's sockets (supervisor_api.cpp). Nothing is done for a request that `in` does not hold whole. An answer of
  // nullopt ends the conversation.
  void open_api();
  bool serve(StepApi::Caller& caller);
  bool serve_pmi(StepApi::Caller& caller);
  std::optional<std::string> answer(exec::SlurmRequest question, exec::ValueReader& in, StepApi::Caller& caller);
  void limit_memory_of(pid_t login) const;
  std::optional<std::string> obey(exec::SlurmRequest order, exec::ValueReader& in, StepApi::Caller& caller);
  std::optional<std::string> obey_signal(exec::ValueReader& in);
  std::optional<std::string> obey_attach(exec::ValueReader& in, std::uint16_t version);
  std::optional<std::string> relay(StepApi::Caller& caller, std::optional<exec::RanksEnded> ended);

  // Under a slurmd (supervisor_deputy.cpp)
  void note_slurmd(std::uint16_t version);
  bool has_news() const;
  bool call_deputy();
  void dismiss_deputy();
  void look_after_deputy();

  exec::StepLaunch launch_;
  StepPlugins* plugins_;
  exec::Fd space_;      ///< mount namespace of the job
  exec::Fd host_root_;  ///< with space_: our own root directory
  exec::ProcessNamespaces namespaces_;
  std::uint64_t orphan_check_at_ms_ = 0;
  int plugins_space() const { return launch_.spank && launch_.spank->in_space ? space_.get() : -1; }
  bool plugins_begun_ = false;
  std::vector<std::string> early_lines_;  ///< for the user, when nothing takes them yet
  std::unique_ptr<SpareFiles> spare_files_;  ///< null, or in the directory of this step
  std::optional<StepDirectory> directory_;
  std::unique_ptr<exec::ProcessTracker> tracker_;
  HelperCgroups helper_cgroups_;
  exec::Fd listener_, children_;  ///< children_: signalfd for SIGCHLD and SIGTERM
  std::list<Connection> connections_;
  std::optional<StepApi> api_, pmi_api_;
  bool api_opened_ = false;
  std::string conf_file_;             ///< for the deputy
  std::uint16_t slurmd_version_ = 0;  ///< of the slurmd that has the node; 0: none has
  bool has_deputy_ = false;           ///< it is the only one of connections_ then
  std::uint64_t deputy_at_ms_ = 0;    ///< no other is called before
  OomShield oom_shield_;
  StepIo io_;
  WindowWatch window_;
  std::optional<PmiServer> pmi_;
  std::optional<PmixHelper> pmix_;
  std::optional<X11Helper> x11_;
  std::vector<std::pair<exec::UserPath, int>> labelled_files_;  ///< path, number in io_
  UserFile::Clock::time_point files_open_by_;
  std::optional<UserFile> error_file_;            ///< for lines of ours, from the first one on
  UserFile::Clock::duration waited_for_lines_{};  ///< in all

  exec::StepStage stage_ = exec::StepStage::starting;
  std::vector<Task> tasks_;  ///< as launch_.tasks
  std::vector<exec::StepClient> clients_;
  std::deque<std::size_t> epilogs_due_;  ///< tasks
  pid_t epilog_pid_ = 0;
  bool suspended_ = false, announced_ = false, aborted_ = false, over_memory_ = false, released_ = false,
       adopted_ = false;
  bool end_ordered_ = false;
  bool job_restarts_ = false;  ///< it was requeued or lost a node, which may be that of srun
  bool shutting_down_ = false;  ///< systemd is stopping our unit
  bool stays_ = false;          ///< the daemon was told so, and may rely on it
  bool met_others_ = false;     ///< than the daemon that the launch came from
  bool files_are_done_ = true;  ///< nothing hangs in one
  bool begun_ = false;  ///< the daemon cannot give the order up any more
  bool oom_killed_step_ = false, kill_is_success_ = false;
  bool everyone_gone_ = false, wound_up_ = false, launch_told_ = false, kill_wanted_ = false,
       left_processes_ = false;
  std::size_t epilogs_done_ = 0;  ///< of the first task due
  TimeS started_at_;
  exec::StepUsage peak_;
  rusage of_earlier_steps_{};         ///< which the kernel goes on counting as our children's
  std::uint64_t reaped_rss_kib_ = 0;  ///< the largest of this step
  exec::EnergyMeter energy_;
  std::optional<exec::StepEnd> end_;
  std::uint32_t stream_error_ = 0;  ///< Errc of a batch step's streams, which takes the place of its status
  std::int32_t launch_rc_ = 0;

  std::uint64_t kill_at_ms_ = 0, stop_at_ms_ = 0, sample_at_ms_ = 0, epilog_kill_at_ms_ = 0, exits_told_at_ms_ = 0,
                drained_by_ms_ = 0, look_again_at_ms_ = 0, energy_at_ms_ = 0, give_up_at_ms_ = 0, oom_check_at_ms_ = 0;
  std::uint64_t sync_at_ms_ = 0;      ///< of a script's exit status
  std::uint64_t drain_pause_ms_ = 1;  ///< between looks whether the clients have got everything; grows
  std::uint64_t kill_pause_ms_ = 0;   ///< between attempts; grows
};

/// Milliseconds of a clock that only goes forward.
std::uint64_t monotonic_ms();

}  // namespace flurm::stepd
