// noded/reporting/reporter.hpp — what the controller must hear from this node, until it says that it did.
#pragma once
#include <cstdint>
#include <functional>

#include "exec/step_messages.hpp"
#include "io/gate.hpp"
#include "noded/context/node_context.hpp"
#include "noded/reporting/client_reporter.hpp"
#include "noded/reporting/node_faults.hpp"
#include "noded/reporting/step_reports.hpp"
#include "wire/msg/job_complete.hpp"

namespace flurm::noded {

class Reporter {
 public:
  explicit Reporter(NodeContext& node) : node_(node), clients_(node), step_reports_(node), faults_(node) {}

  NodeFaults& faults() { return faults_; }

  /// The state of a running step is new: its clients, and sometimes the controller, have to hear of it.
  void step_changed(const NodeJobPtr& job, const StepLink::Ptr& link);

  /// A step is over: tells its clients and the controller, then lets the supervisor go. Counts in job->reports
  /// meanwhile.
  void step_over(NodeJobPtr job, StepLink::Ptr link);
  /// The same for a step of which only the state file is left; removes `directory`.
  void step_found_dead(NodeJobPtr job, exec::StepState state, std::string directory);
  /// Removes the processes, sockets and cgroup that a killed step daemon has left.
  io::Task<void> clean_up_after(exec::StepState state);
  /// Removes the step's PMIx directory, if its step daemon has crashed or has failed to.
  io::Task<void> remove_pmix_files(const exec::StepState& state);

  /// Tells the controller once more how a batch step ended that it ordered again: it forgot. Counts in job->reports
  /// meanwhile.
  void repeat_end(NodeJobPtr job);

  /// What another node of a step of the job reports, on its way to the controller. As StepReports::deliver(). Counts in
  /// job->reports meanwhile.
  io::Task<Result<std::uint32_t>> pass_on(NodeJobPtr job, wire::StepComplete report);

  io::Task<void> prolog_complete(std::uint32_t job_id, Errc rc);
  io::Task<void> epilog_complete(std::uint32_t job_id, Errc rc);
  /// The job could not be launched: has it requeued and held, or killed where it may not be requeued. Counts in
  /// job->reports meanwhile.
  io::Task<void> launch_failed(NodeJobPtr job, Errc rc);
  /// The same if the user's login environment could not be loaded, in which case the job is always held.
  io::Task<void> environment_failed(NodeJobPtr job);
  /// Tells the job's client if its prolog is still running when a request would time out.
  io::Task<void> watch_prolog(NodeJobPtr job);
  /// In place of launch_failed() if `fault` (see NodeFaults) is the cause: drains the node, and has the job run elsewhere or killed.
  /// Counts in job->reports meanwhile.
  io::Task<void> node_failed(NodeJobPtr job, std::string fault);
  /// Only drains the node, before the job's resources are given to another. Counts in job->reports meanwhile.
  io::Task<void> step_failed(NodeJobPtr job, std::string fault);
  /// Has the job cancelled with a message for its user, unless the controller has gone on to another run.
  io::Task<void> kill_run(NodeJobPtr job, std::string why, std::uint16_t flags = 0);
  /// Asks until a controller responds.
  io::Task<std::optional<JobRun>> run_at_controller(std::uint32_t job_id);
  /// A run that an earlier daemon took and nobody began: has it requeued, or killed where it may not be, if it is
  /// still what the controller believes to run here. Then removes the file `note` and, if empty, its directory.
  /// Counts in job->reports meanwhile.
  void never_started(NodeJobPtr job, std::string directory, std::string note);
  /// SIGKILL does not end what runs of the step: calls UnkillableStepProgram and has the controller give this node no
  /// more work.
  io::Task<void> kill_failed(exec::StepKey step);
  /// Runs `remove`, which removes files of user `uid`, on a worker. One user's removals occupy only a few workers.
  /// Drains the node if something is left. what: for the reason, such as "private directories".
  io::Task<void> remove_files(std::uint32_t job_id, std::uint32_t uid, std::string what,
                              std::function<Result<void>()> remove);

 private:
  /// Asks until the controller answers; nullopt when the job was aborted meanwhile, of which it wants no report.
  io::Task<std::optional<std::uint32_t>> ask_while_wanted(NodeJobPtr job, Outgoing message);
  static io::Task<void> report(Reporter& self, NodeJobPtr job, StepLink::Ptr link, exec::StepState state,
                               std::string directory);
  /// Drains the node if the step has failed through its fault. True if the step was a script that now runs elsewhere.
  io::Task<bool> handle_fault(NodeJobPtr job, exec::StepState state);
  io::Task<std::optional<std::uint32_t>> report_step(NodeJobPtr job, wire::StepComplete report, TimeS end = {});
  static io::Task<void> report_again(Reporter& self, NodeJobPtr job);
  static io::Task<void> report_never_started(Reporter& self, NodeJobPtr job, std::string directory, std::string note);
  /// flags: of JobRequeue.
  /// A job that may not start over is ended; `why` is told to its client before.
  io::Task<Errc> start_over(std::uint32_t job_id, std::uint32_t flags, std::string why = {});
  io::Task<void> kill_job(std::uint32_t job_id, std::string why = {}, std::uint16_t flags = 0);
  static io::Task<void> kill_step(Reporter& self, exec::StepState state);
  static io::Task<void> wait_for_clients(NodeJobPtr job, io::Event told);
  static io::Task<void> tell_clients(Reporter& self, NodeJobPtr job, StepLink::Ptr link, exec::StepState state,
                                     bool was_killed, io::Event told);
  NodeContext& node_;
  ClientReporter clients_;
  StepReports step_reports_;
  NodeFaults faults_;
  io::FairGate removals_{node_.loop, {.each_user = 2, .all = 6}};
};

/// The report of a batch step's end.
wire::CompleteBatchScript batch_completion(const exec::StepState& state, const std::string& node_name,
                                           const std::vector<wire::TresRec>& tres);
/// The same of any other step: this node's part of it.
wire::StepComplete step_completion(const exec::StepState& state, const std::vector<wire::TresRec>& tres);

}  // namespace flurm::noded
