// noded/jobs/job_terminator.hpp — signals, suspension and the end of jobs.
#pragma once
#include <set>

#include "noded/context/node_context.hpp"
#include "noded/jobs/early_signals.hpp"
#include "noded/reporting/reporter.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/kill_job.hpp"
#include "wire/msg_type.hpp"

namespace flurm::noded {

class JobTerminator {
 public:
  JobTerminator(NodeContext& node, Reporter& reporter) : node_(node), reporter_(reporter) {}

  /// REQUEST_TERMINATE_JOB, REQUEST_KILL_TIMELIMIT, REQUEST_KILL_PREEMPTED, REQUEST_ABORT_JOB: answers at once with
  /// success, or kill_job_already_complete where nothing is left to do. What has to be done goes on afterwards and
  /// ends with MESSAGE_EPILOG_COMPLETE.
  io::Task<Errc> end_job(wire::MsgType why, wire::KillJob order);

  /// A later run of the job was ordered: the controller has given up this one and wants to hear no more of it. Ends it
  /// as REQUEST_ABORT_JOB does. True when it is gone and no report of it is on its way; false when the deadline passed.
  io::Task<bool> abort_run(NodeJobPtr job, io::Deadline deadline);

  /// REQUEST_SIGNAL_TASKS. uid: who asks.
  io::Task<Errc> signal(wire::CancelTasks request, std::uint32_t uid);
  /// REQUEST_TERMINATE_TASKS: SIGKILL to one step.
  io::Task<Errc> kill_step(wire::StepId step, std::uint32_t uid);
  /// Call it when the launch of a step is over. created_at: of its credential.
  void deliver_early_signals(const NodeJob& job, std::uint32_t step_id, TimeS created_at);
  io::Task<Errc> suspend(std::uint32_t job_id, bool resume);
  io::Task<void> notify(wire::JobNotify request, std::uint32_t uid);

  /// Removes the directories that a job had for itself, when nobody of it is left.
  /// uid: the job's user, or 0 if that is not known.
  io::Task<void> remove_private_directories(std::uint32_t job_id, std::uint32_t uid);
  /// A new run of a job must not get the directories that are being removed.
  io::Task<void> wait_for_removal(std::uint32_t job_id);

 private:
  static io::Task<void> carry_out(JobTerminator& self, NodeJobPtr job, wire::MsgType type, wire::KillJob order);
  static io::Task<void> order_end(StepLink::Ptr link, exec::StepTerminate order);
  io::Task<void> end_steps(NodeJobPtr job, std::uint16_t why, wire::KillJob order, bool at_once);
  std::uint32_t grace_s() const;
  io::Task<Errc> epilog(NodeJobPtr job, wire::KillJob order);
  bool may_signal(const NodeJob& job, std::uint32_t uid) const;
  void keep_if_early(std::uint32_t job_id, std::uint32_t step_id, std::optional<std::uint16_t> signal, std::uint32_t uid,
                     bool is_success = false);

  NodeContext& node_;
  Reporter& reporter_;
  EarlySignals early_signals_;
  std::set<std::uint32_t> being_removed_;  ///< job IDs
  Condition removal_ended_{node_.loop};
};

}  // namespace flurm::noded
