// noded/supervisors/step_link.hpp — the daemon's side of a connection to a step's supervisor: one of ours, or Slurm's
// (adopted_step.hpp).
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "codec/pack.hpp"
#include "exec/step_messages.hpp"
#include "exec/step_output.hpp"
#include "io/event.hpp"
#include "io/stream.hpp"
#include "noded/supervisors/spare_supervisors.hpp"

namespace flurm::noded {

/// Connects to a Unix socket without waiting, and disconnects. Returns 0 or the errno.
int probe_socket(const std::string& path);

class StepLink : public std::enable_shared_from_this<StepLink> {
 public:
  using Ptr = std::shared_ptr<StepLink>;
  /// Called at most once, from the loop: the step is over (state().end is set), or its supervisor is gone without
  /// having said so (state().end is not set).
  using OnOver = std::move_only_function<void()>;
  /// Called from the loop whenever state() is new, until the step is over.
  using OnChange = std::function<void()>;

  using OnParcel = std::function<void(exec::StepParcel)>;
  using OnRelayed = std::function<void(exec::StepRelayed)>;

  /// Starts a supervisor and hands it its orders; returns when it has set itself up. One that takes too long is told
  /// to end its step, and returned all the same; that of a batch script is given up.
  /// spares: is asked for one first, and gets it when it is released and would stay; may be null.
  /// pid: of a new process, to be reaped. Errors: node_execve_failed, closed, timed_out.
  static io::Task<Result<Ptr>> launch(io::Loop& loop, std::string program, SpareSupervisors* spares,
                                      exec::StepLaunch orders, std::function<void(pid_t)> started, OnOver on_over);
  /// Finds the supervisor that listens in a job's directory. One that is there and says nothing is returned with the
  /// state that it `wrote` last. Errors: communications_connection, closed, timed_out.
  static io::Task<Result<Ptr>> connect(io::Loop& loop, std::string directory, exec::StepState wrote, OnOver on_over);
  /// Whether one listens there. Does not wait.
  static bool listens(const std::string& directory, std::uint32_t step_id);
  /// To the supervisor that started this process. on_closed: either side has hung up. Errors: closed, timed_out.
  static io::Task<Result<Ptr>> as_deputy(io::Loop& loop, io::Stream stream, OnOver on_over,
                                         std::function<void()> on_closed);
  virtual ~StepLink() = default;

  const exec::StepState& state() const { return state_; }
  /// As of the last `ask_output`, or of the end. None from a slurmstepd, or a step daemon of release 0.4.0.
  const std::optional<exec::StepOutput>& output() const { return output_; }
  bool over() const { return over_; }
  /// True for the first who asks after the end: whoever gets it, reports it.
  bool take_end() { return over_ && !std::exchange(end_taken_, true); }

  /// Sends a request and waits for its answer. Errors: closed, timed_out.
  template <class M>
  io::Task<Result<exec::StepReply>> ask(exec::StepFrame type, M request) {
    return ask_bytes(type, codec::pack(request, state_.protocol));
  }
  io::Task<Result<exec::StepReply>> ask(exec::StepFrame type) { return ask_bytes(type, {}); }

  /// The supervisor knows what the clients were told; so does state() now.
  void note_told(const exec::StepTold& told) { exec::note_told(state_, told); }
  void on_change(OnChange fn) { on_change_ = std::move(fn); }
  /// Called from the loop with what the step has for another node; at once with what came already.
  void on_parcel(OnParcel fn);
  /// The same with what a slurmd asks of it.
  void on_relayed(OnRelayed fn);
  virtual void close() = 0;

  bool telling = false;                 ///< ClientReporter's: it is at work on this step
  bool kill_asked = false;              ///< Reporter's: the controller was asked to end the step
  bool signals_succeed = false;         ///< KILL_NO_SIG_FAIL: clients are told 0 for a task that a signal ended
  int answers_owed = 0;                 ///< the deputy's: the supervisor is not released before it has them

 protected:
  StepLink(io::Loop& loop, OnOver on_over) : loop_(loop), on_over_(std::move(on_over)) {}
  virtual io::Task<Result<exec::StepReply>> ask_bytes(exec::StepFrame type, std::string body) = 0;
  void finish();

  io::Loop& loop_;
  exec::StepState state_;
  std::optional<exec::StepOutput> output_;
  bool over_ = false, end_taken_ = false;
  OnOver on_over_;
  OnChange on_change_ = [] {};
  OnParcel on_parcel_;
  std::vector<exec::StepParcel> early_parcels_;  ///< before anybody wanted them
  OnRelayed on_relayed_;
  std::vector<exec::StepRelayed> early_relayed_;
};

}  // namespace flurm::noded
