// leader/effects/effect_task.hpp — what all kinds of effects have in common. It is used on the loop thread only.
#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "exec/spawn.hpp"
#include "io/gate.hpp"
#include "leader/delivery.hpp"
#include "leader/effects/request_gate.hpp"
#include "leader/pauses.hpp"
#include "leader/scheduler.hpp"

namespace flurm::ctld {

/// What the tasks share. State that belongs to one kind of effect is declared with that kind.
struct EffectServices {
  ControllerContext& context;
  Delivery& delivery;
  Scheduler& scheduler;
  /// Requests wait here before they are built, and not in Delivery, where they would delay all others. Terminations and
  /// signals have a gate of their own, so that they overtake their user's launches.
  RequestGate launch_gate{context.loop}, end_gate{context.loop};
  /// The credentials of clients wait for the same workers as the launches of thousands of jobs that start at once.
  io::FairGate worker_gate{context.loop, {.each_user = 64, .all = 128}};
  Pauses pauses{context.loop};
  bool leads = false;
  std::uint64_t epoch = 0;             ///< It counts each gain and loss of leadership.
  std::uint64_t first_own_effect = 0;  ///< Another leader may have executed earlier ones.
};

/// One execution of an effect. It must be owned by a std::shared_ptr.
class EffectTask : public std::enable_shared_from_this<EffectTask> {
 public:
  EffectTask(EffectServices& services, state::Effect effect) : services_(services), effect_(std::move(effect)) {}
  virtual ~EffectTask() = default;
  virtual io::Task<> run() = 0;

  /// Starts `part` now, and keeps this object alive until it ends. The event is set then.
  io::Event fork(io::Task<> part);
  /// Whether this controller has been the leader since the task began.
  bool leads() const { return epoch_ == services_.epoch; }
  /// Also requests a scheduling pass.
  io::Task<> propose(state::Command command) { return schedule_after(context_.replica.propose(std::move(command))); }

 protected:
  using JobPtr = std::shared_ptr<const model::Job>;
  /// What follows an attempt.
  struct Next {
    bool is_done = false;
    std::uint64_t delay_ms = 0;  ///< With 0, the delay before the next attempt grows.
  };
  static const Next kDone, kRetry;

  std::shared_ptr<const state::ClusterState> snapshot() const { return context_.replica.snapshot(); }
  bool is_open() const { return snapshot()->effects.find(effect_.id) != nullptr; }
  /// Whether another leader may have executed the effect.
  bool is_inherited() const { return effect_.id < services_.first_own_effect; }
  /// The job, if the effect is still open and about its current run.
  JobPtr job_in(const state::ClusterState& state) const;
  /// The same, if the job is running or suspended.
  JobPtr active_job_in(const state::ClusterState& state) const;

  /// Removes the effect from the state.
  io::Task<> finish() { return propose(state::EffectsDone{.effects = {effect_.id}}); }
  /// Does nothing once the effect is closed or the leadership is lost.
  io::Task<> finish_if_open();
  /// Sleeps, at most until this controller loses the leadership.
  io::Task<> rest(std::uint64_t ms);
  io::Task<> back_off(unsigned attempt) { return rest(std::min(250U << std::min(attempt, 5U), 5000U)); }
  /// Makes attempts, numbered from 0, until one is done or the leadership is lost. Each waits at `gate` for the turn of
  /// the job's user on `node`.
  io::Task<> repeat(RequestGate& gate, model::NodeId node, std::function<io::Task<Next>(unsigned)> attempt_once);
  static io::Task<> wait_for_all(std::vector<io::Event> events, io::Deadline deadline = io::Deadline::never());
  /// Waits while the job's batch launch is in progress. Before it, the node does not know the job.
  io::Task<> wait_for_launch();
  /// Delivery::order(), unless `body` is an error.
  io::Task<Result<Errc>> send(const model::Node& node, wire::MsgType type, Result<io::SharedBytes> body,
                              std::uint16_t version);
  void log_retry(std::string_view event, const std::string& node, unsigned attempt, const Error& error) const;
  /// Returns the program's wait status. It is killed after the timeout, or when the leadership is lost.
  /// Errors: node_execve_failed, timed_out, closed.
  io::Task<Result<int>> run_program(exec::SpawnSpec spec, std::int64_t timeout_ms);
  io::Task<Result<int>> wait_for_program(pid_t pid, std::int64_t timeout_ms);
  static constexpr std::int64_t kNoTimeoutMs = std::int64_t{365} * 24 * 3600 * 1000;

  EffectServices& services_;
  ControllerContext& context_ = services_.context;
  Delivery& delivery_ = services_.delivery;
  const state::Effect effect_;

 private:
  io::Task<> schedule_after(io::Task<Result<state::Reply>> proposal);

  std::uint64_t epoch_ = services_.epoch;
};

}  // namespace flurm::ctld
