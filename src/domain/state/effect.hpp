// state/effect.hpp — actions outside the state that the leader performs after the commit.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <variant>

#include "base/types.hpp"
#include "model/job.hpp"
#include "model/node.hpp"

namespace flurm::state {
namespace effect {

/// Why a job is terminated; the node daemon words its message accordingly.
enum class End : std::uint8_t { terminate, time_limit, preempted, abort, completed };

/// What a waiting client is notified of.
enum class News : std::uint8_t {
  none,
  started,       // the job has its allocation
  ended,         // the job or step has ended; `op` 1: at its time limit
  node_failed,   // the node `text` failed
  try_again,     // the step may fit now
  suspended,     // `op` 1: resumed
  message,       // `text`
  step_missing,  // the node `text` registered without the step
  steps_ended,   // for swait; sent once the job has no steps left
};

/// Sends the batch script to the job's batch host.
struct LaunchBatch {};
/// Terminates the job on each of its completing_nodes. Removed when all have reported.
struct EndJob {
  End end = End::terminate;
};
struct SignalJob {
  std::uint16_t signal = 0;
  std::uint16_t flags = 0;  ///< KILL_* of slurm.h
};
struct SuspendJob {
  bool resume = false;
};
struct Mail {
  std::uint16_t event = 0;                   ///< a MAIL_JOB_* bit
  std::shared_ptr<const model::Job> record;  ///< at the event, with an empty payload; null before format 22
};
struct SignalStep {
  std::uint16_t signal = 0;
  bool terminate = false;  ///< REQUEST_TERMINATE_TASKS instead of REQUEST_SIGNAL_TASKS
  std::uint32_t step = kNoVal32;
  model::NodeId node = kNoVal32;  ///< NO_VAL: all nodes of the step
};
struct TimeOutStep {
  std::uint32_t step = kNoVal32;
};
/// Notifies the srun or salloc at `host`:`port`.
struct NotifyClient {
  std::uint16_t op = 0;
  std::uint32_t step = kNoVal32;
  News news = News::none;
  std::string host, text;
  std::uint16_t port = 0;
  std::uint32_t uid = 0;  ///< of swait
};
/// Sends REQUEST_LAUNCH_PROLOG to each of the job's nodes.
struct LaunchPrologs {
  std::vector<model::NodeId>
      completed;  ///< sorted; with PrologFlags=DeferBatch, it stays open until all nodes are here
};
struct ControllerProlog {};
struct ControllerEpilog {};
struct RebootNode {
  model::NodeId node = kNoVal32;
  std::string power_action;  ///< empty: RebootProgram
  std::string features;      ///< to activate
};
struct RunTrigger {
  std::string argument, program;
  std::uint32_t user_id = 0, group_id = 0;
  std::string user_name;  // Trigger::user_name
};
/// Terminates the job's processes on a node that the job has given up.
struct LeaveNode {
  End end = End::terminate;
  model::NodeId node = kNoVal32;
};
/// Writes to JobCompLoc. Effect::job is not set, because this may outlive the job.
struct LogCompletion {
  std::shared_ptr<const model::Job> record;  ///< at the job's end or start, with an empty payload
};
struct PowerChange {
  std::string power_action;  ///< empty: the configured program
  std::string nodes;         ///< a hostlist
};
struct ResumeNodes : PowerChange {};
struct SuspendNodes : PowerChange {};
struct ResumeFailed : PowerChange {};
/// Places the job's queued steps.
struct StartQueuedSteps {};
/// Sends an asynchronous step to its nodes.
struct LaunchStep {
  std::uint32_t step = kNoVal32;
};
/// Runs ResvProlog, ResvEpilog, or one after the other.
struct RunReservationScripts {
  std::string reservation;
  bool prolog = false, epilog = false;
};

/// Lowers the job's memory limit on its nodes. The command MemoryReduced closes it.
struct ReduceMemory {
  std::uint32_t mib = 0;  ///< 0: to what the job uses after the delay of --mem-update
};

/// Checks the request of the job's retry (state/jobs/retries.hpp). The command RetryChecked closes it.
struct CheckRetry {};

/// Mails the coordinators of an account that its budget is nearly used up.
struct BudgetMail {
  std::string account, tres;
};

/// The position in this list is stored, so only append.
using Action = std::variant<LaunchBatch, EndJob, SignalJob, SuspendJob, Mail, SignalStep, TimeOutStep, NotifyClient,
                            LaunchPrologs, ControllerProlog, ControllerEpilog, RebootNode, RunTrigger, LeaveNode,
                            LogCompletion, ResumeNodes, SuspendNodes, ResumeFailed, StartQueuedSteps, LaunchStep,
                            RunReservationScripts, ReduceMemory, CheckRetry, BudgetMail>;

}  // namespace effect

/// Stays in the state until it is known to be done. A new leader repeats it, so it must be idempotent.
struct Effect {
  using End = effect::End;
  using News = effect::News;

  std::uint64_t id = 0;
  TimeS created;
  JobId job;                        ///< 0 for an action that concerns no job
  std::uint32_t restart_count = 0;  ///< identifies the run of that job
  effect::Action action;

  template <class... Kinds>
  bool is() const {
    return (std::holds_alternative<Kinds>(action) || ...);
  }
  /// Requires is<Kind>().
  template <class Kind>
  const Kind& as() const {
    return std::get<Kind>(action);
  }
};
using EffectPtr = std::shared_ptr<const Effect>;

void fields(codec::Archive& ar, Effect& effect);

}  // namespace flurm::state
