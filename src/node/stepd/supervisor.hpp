// stepd/supervisor.hpp — the life of one step on one node, from its launch to its release. The work is done by an
// ordered list of parts (stepd/parts/). A batch step is one with a single task, whose streams are files.
#pragma once
#include <array>
#include <memory>
#include <optional>

#include "stepd/parts/sampling.hpp"
#include "stepd/parts/slurm_socket.hpp"
#include "stepd/parts/x11.hpp"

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

  /// What a step leaves to the next one of this process.
  struct Spare {
    exec::Fd daemon;  ///< on which the next launch may come; none: the process is to end
    std::unique_ptr<SpareFiles> files;
  };
  Spare run();

 private:
  Result<void> set_up();
  Result<void> start();
  Result<void> begin();
  Result<void> start_parts();
  void fail_launch(Errc error);

  void loop();
  void reap();
  void accept_daemon();
  exec::StepReply reply_to(const exec::StepFrameReader::Frame& frame, std::uint16_t version);
  Errc execute(const exec::StepFrameReader::Frame& frame, std::uint16_t version);
  /// The report goes out with the next frame.
  void report_output();

  void shut_down();
  bool stop_servers();
  void clean_up();
  void finish();
  void sync_state();
  Errc release();
  bool is_one_of_many() const;
  bool may_stay();

  Step step_;
  std::unique_ptr<SpareFiles> spare_files_;  ///< null, or in the directory of this step
  std::optional<StepDirectory> directory_;
  exec::Fd listener_, children_;   ///< children_: signalfd for SIGCHLD and SIGTERM
  bool has_begun_ = false;         ///< the daemon cannot give the order up any more
  bool is_shutting_down_ = false;  ///< systemd is stopping our unit
  bool are_processes_gone_ = false, is_released_ = false;
  bool stays_ = false;  ///< the daemon was told so, and may rely on it
  Timer sync_timer_{step_.timers, [this] { sync_state(); }};

  // A part knows only parts that are declared before it.
  DaemonLinks links_;
  Confinement confinement_;
  Containers containers_;
  Streams streams_;
  Spank spank_;
  X11 x11_;
  Pmi pmi_;
  Epilogs epilogs_;
  Tasks tasks_;
  StepControl control_;
  Sampling sampling_;
  SlurmSocket slurm_socket_;
  std::array<StepPart*, 12> parts_;  ///< in the order in which their hooks are called
};

}  // namespace flurm::stepd
