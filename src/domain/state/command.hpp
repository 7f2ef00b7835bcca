// state/command.hpp — the commands of the log. All that `apply` needs stands inside: time, resolved names, choices.
// A command's number, once released, keeps its meaning for ever.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "acct/books.hpp"
#include "base/types.hpp"
#include "conf/retry_options.hpp"
#include "federation/federation.hpp"
#include "model/job.hpp"
#include "model/job_attributes.hpp"
#include "model/node.hpp"
#include "model/node_health.hpp"
#include "model/partition.hpp"
#include "model/reservation.hpp"
#include "model/step.hpp"
#include "model/trigger.hpp"
#include "state/audit/trail.hpp"
#include "state/accounting/database.hpp"
#include "state/cluster/config_history.hpp"
#include "state/cluster/lineage.hpp"
#include "state/cluster/migration.hpp"
#include "state/jobs/task_results.hpp"
#include "state/nodes/gpu_service.hpp"
#include "state/session.hpp"
#include "state/cluster/sign_ins.hpp"

namespace flurm::budget {
struct Change;
}

namespace flurm::state {

/// The cluster as its configuration files describe it. Jobs, and what nodes are used for, survive.
struct Configure {
  model::Settings settings;
  std::vector<model::NodeConfig> nodes;
  std::vector<model::Partition> partitions;
  bool keep_updates = false;  // at start: partition states that an operator set stay
  std::optional<audit::Limits> audit_limits;  // nothing: they stay
  std::optional<ChangeConfigFiles> files = {};  // what all of this was read from
};

struct SubmitJob {
  model::JobRequest request;
  model::JobPayload payload;
  std::string partitions;        // resolved; a comma list when several are possible
  std::uint32_t time_limit = kNoVal32;
  std::vector<model::Dependency> dependencies;
  std::optional<model::ArrayPart> array;  // with `pending` and `max_running` set
  bool operator_priority = false;         // the explicit priority was set by an operator
  std::optional<model::CronEntry> cron;   // only with UpdateCrontab
  std::optional<model::BurstBuffer> buffer;  // with `pool` and `size` set
  std::string clusters;                      // --clusters
  std::string sibling_request;               // model::Federated::request; empty: it runs only here
};

/// What the planner decided, on an older state: each start is checked again.
struct Schedule {
  struct Start {
    JobId job;
    std::uint32_t task = kNoVal32;
    std::string partition;
    std::vector<model::NodeShare> shares;
    bool whole_node = false;
    bool preferred = false;
    std::string reservation;  // in which it runs
    bool backfilled = false;  // jobs before it wait on
    std::uint32_t time_limit = kNoVal32;  // minutes, where it is to end earlier than it asked for (--time-min)
    std::string boot_features;            // those of its nodes that lack one of them are rebooted to get them
    std::string license_choice;           // Allocation::license_choice
    std::string layer_licenses;           // Allocation::layer_licenses
    std::uint32_t qos = 0;                // of a job that requests several; else 0
  };
  struct Wait {
    JobId job;
    model::JobReason reason = model::JobReason::none;
    std::string desc;
    TimeS expected_start;
    std::string sched_nodes;
  };
  std::vector<Start> starts;
  std::vector<Wait> waits;
};

/// Jobs that a command is about. `tasks`: only these tasks of the job's array. `whole_array`: `job` is an array's id and
/// means its tasks as they are when the command is applied, so that a task that started meanwhile is not missed; the
/// ones that are not over yet, or all when all are over.
struct Target {
  JobId job;
  model::TaskSet tasks;
  bool whole_array = false;
};

inline constexpr std::uint16_t kSigKill = 9, kSigCont = 18, kSigStop = 19;

/// scancel: SIGKILL without `flags` ends a job, everything else is passed on to its processes.
struct CancelJobs {
  std::vector<Target> targets;
  std::uint16_t signal = kSigKill;
  std::uint16_t flags = 0;  // KILL_* of slurm 22.05 slurm/slurm.h
  std::uint32_t uid = 0;    // who asked
  std::string admin_comment;  // replaces that of the jobs, unless it is empty
};

/// scontrol update job, hold, release: a request, of which only what is to change is there.
struct UpdateJobs {
  std::vector<Target> targets;
  std::uint32_t uid = 0;
  bool by_operator = false;
  // Of every attribute that may change. A priority of 0 holds, one of kInfinite32 releases.
#define JOB_TEXT(since, name, most, rules) model::Change<std::string, model::rules_of::name> name;
#define JOB_NUMBER(since, type, name, unset, rules) model::Change<type, model::rules_of::name> name;
#include "model/job_attributes.def"
#undef JOB_TEXT
#undef JOB_NUMBER
  std::optional<bool> hold_by_user;  // with priority 0: the user's own hold
  std::optional<std::string> partitions, dependency_text;
  std::vector<model::Dependency> dependencies;  // with dependency_text
  std::optional<TimeS> end_time;
  std::optional<std::uint32_t> array_throttle;
  bool reset_accrue_time = false;
  std::optional<std::string> clusters;
  std::string sibling_request, sibling_update;  // of one federated job: for later copies, and for existing ones
  std::string sibling_request_before;           // rejected with outdated unless the job still has this one
  std::uint64_t origin_message = 0;             // of a copy: the number of the message with this update, if it has one
};

/// What is counted of generic resources.
bool changes_tres(const UpdateJobs& command);
/// Whether it changes an attribute that has these rules of model::job_rule.
bool changes_attribute(const UpdateJobs& command, unsigned rules);
/// Whether it changes what only makes sense before a job has resources.
bool needs_pending_job(const UpdateJobs& command);
/// Puts what is asked into the request, with what follows from it in this format of the state.
void change_request(model::JobRequest& request, const UpdateJobs& command);

struct RequeueJobs {
  std::vector<Target> targets;
  std::uint32_t uid = 0;
  bool hold = false;
  bool special_exit = false;
  bool launch_failed = false;  // a node asks, that could not start it
  bool running_only = false;   // those that are over stay so
  bool keeps_end = false;      // accounting keeps how a job ended that was over, as since 26.05; else it was REQUEUED
  bool forced = false;         // despite --no-requeue
  bool environment_failed = false;  // with launch_failed: --get-user-env failed
};

struct SuspendJobs {
  std::vector<Target> targets;
  std::uint32_t uid = 0;
  bool resume = false;
};

/// The batch script of a run ended (or could not be started: `slurm_rc`).
struct EndBatch {
  JobId job;
  std::uint32_t restart_count = kNoVal32;  // NO_VAL: the present run
  std::string node;
  std::uint32_t wait_status = 0;
  Errc slurm_rc = Errc::success;
  std::optional<model::StepUsage> usage{};
  TimeS ended_at{};  // of a report that comes late; 0: now
};

/// A node has nothing of the job any more; its epilog ended with `epilog_rc`.
struct NodeCleaned {
  JobId job;
  model::NodeId node = 0;
  std::uint32_t epilog_rc = 0;
};

/// The node answered the launch: with success, or with why not.
struct LaunchAnswered {
  JobId job;
  std::uint32_t restart_count = 0;
  std::uint64_t effect = 0;
  Errc rc = Errc::success;
};

struct RegisterNode {
  /// A step that the node has; `slot` as model::step_slot(), or the number alone.
  struct RunningStep {
    JobId job;
    std::uint32_t slot = 0;
  };
  std::string name;
  std::uint16_t protocol_version = 0;
  std::string version, arch, os, features_active;
  std::uint16_t cpus = 0, boards = 0, sockets = 0, cores = 0, threads = 0;
  std::uint64_t real_memory = 0;
  std::uint32_t tmp_disk = 0, cpu_load = kNoVal32;
  std::uint64_t free_memory = kNoVal64;
  TimeS boot_time, daemon_start_time;
  std::vector<JobId> running_jobs;
  bool config_overrides = false;   // SlurmdParameters=config_overrides: believe the configuration
  std::string invalid_reason;      // what the leader's configuration has against it
  std::vector<model::GresRecord> gres;
  std::optional<std::vector<RunningStep>> running_steps;  // nothing: not known, in older entries of the log
  model::NodeEnergy energy;
  std::string features_offered;  // that its helpers can set; with these, `features_active` counts
  std::string cpu_spec_list;     // with SlurmdSpecOverride; empty: as configured
  std::uint64_t mem_spec_limit = 0;  // likewise
  bool may_have_epilog = false;      // model::Node::may_have_epilog
  std::uint32_t config_hash = kNoVal32;  // model::Node::config_hash
};

/// What the pings of a round brought, or what nodes said of their energy.
struct NodesSeen {
  struct Load {
    model::NodeId node = 0;
    std::uint32_t cpu_load = kNoVal32;
    std::uint64_t free_memory = kNoVal64;
  };
  struct Energy {
    model::NodeId node = 0;
    model::NodeEnergy energy;
  };
  std::vector<Load> answered;
  std::vector<model::NodeId> silent;   // did not answer: shown with "*", given no new work
  std::vector<model::NodeId> down;     // silent for SlurmdTimeout
  std::vector<Energy> measured;
};

struct UpdateNodes {
  std::vector<model::NodeId> nodes;
  std::uint32_t uid = 0;
  std::optional<std::uint32_t> state;  // a base state or NODE_STATE_* flag as scontrol sends it
  std::optional<std::string> reason, comment, extra, features, features_active, gres, address, hostname;
  std::optional<std::uint32_t> weight, cpu_bind;
  std::optional<std::string> instance_id, instance_type;
  std::string power_action;  // in place of ResumeProgram or SuspendProgram, for the `state` that asks for one
  std::optional<std::uint32_t> resume_after_s;  // with `state`; kInfinite32: never
  std::optional<std::string> topology;
};

/// Devices that have files are as many as there are: their number can only become what it was, or none. Logs of 0.4.0
/// are replayed with this.
bool gres_may_become(const model::Settings& settings, const model::Node& node, const std::string& gres);

struct PutPartition {
  model::Partition partition;
  bool create = false;
};
struct DeletePartition {
  std::string name;
};

struct EffectsDone {
  std::vector<std::uint64_t> effects;
  model::NodeId node = kNoVal32;  // of effect::LaunchPrologs: it is done on this node only
};

/// Time passes: limits, warnings, jobs to forget, reservations that are over.
struct Tick {
  std::int64_t resv_over_run_s = 0;  // how long jobs may go on after the end of their reservation
  TimeS usage_reset_due;             // when what has been used should have been forgotten last; 0: never
  TimeS unheard_until;               // what began before it may be over without word from its node yet: no time-out now
  std::int64_t clock_leap_s = 0;     // by which the clock has just jumped ahead
};

/// scontrol top: these waiting jobs go before the other ones of their owner, which give way by as much.
struct TopJobs {
  std::vector<JobId> jobs;  // in the order they are to have
  std::uint32_t uid = 0;
  bool by_operator = false;
};

/// The state, and what is stored and told from now on, is in this format: all members know it.
struct UseFormat {
  std::uint16_t format = 0;
};

/// New jobs are refused, or taken again; what is there goes on.
struct SetDrain {
  bool on = false;
  std::string reason;
};

/// A reservation is made, or put in the place of the one that has its name.
struct PutReservation {
  model::Reservation reservation;  // without a name: one is made up; id and version are the state's to give
  std::uint64_t replaces = 0;      // the version from which it was made; 0: it is new
  bool moved_only = false;         // only times moved on, or nodes were exchanged: nothing can be in its way
  bool next_occurrence = false;    // of one that recurs: it gets another id
};
struct DeleteReservation {
  std::string name;
};

/// Nodes come that are not in the configuration file; those that are there already stay as they are.
struct AddNodes {
  std::vector<model::NodeConfig> nodes;
};
/// A node goes, until the file is read anew if it is in there.
struct RemoveNode {
  std::string name;
};

/// The client of a job that has not started was told to wait: it is to be told of the start. `or_never`: it does not
/// wait, and the job fails. Refused with job_started when the job has started meanwhile.
struct AwaitStart {
  JobId job;
  bool or_never = false;
};

/// A user gives an allocation back: salloc or srun has ended, with `wait_status`.
struct EndAllocation {
  JobId job;
  std::uint32_t uid = 0;
  std::uint32_t wait_status = 0;
};

/// A step, placed on an older state: it is checked again, and refused with nodes_busy when its place is taken.
struct CreateStep {
  JobId job;
  std::uint32_t restart_count = 0;        // the run it belongs to
  std::uint32_t slot = kNoVal32;          // NO_VAL: the next number
  model::StepRequest request;
  model::StepPlacement placement;
  std::string nodes;
  std::uint16_t protocol_version = 0;
};

/// There is no room for a step now; its srun is to be told when there may be.
/// A step with StepRequest::launch gets its number instead, and is queued. Errors: nodes_busy, if the queue is full.
struct QueueStep {
  JobId job;
  std::uint32_t restart_count = 0;
  model::StepRequest request;
};

/// The step is over on its nodes of these ranks.
struct EndStep {
  JobId job;
  std::uint32_t step = 0;
  std::uint32_t range_first = 0, range_last = 0;
  std::uint32_t wait_status = 0;          // the worst of those nodes
  std::optional<model::StepUsage> usage{};
  TimeS ended_at{};                       // as in EndBatch
};

struct SignalStep {
  JobId job;
  std::uint32_t step = 0;
  std::uint16_t signal = 0, flags = 0;    // KILL_* of slurm 22.05 slurm/slurm.h
  std::uint32_t uid = 0;
};

/// scontrol update stepid. `step` NO_VAL: all of the job.
struct UpdateStep {
  JobId job;
  std::uint32_t step = kNoVal32;
  std::uint32_t time_limit = 0;           // minutes
};

/// The client that holds the run's allocation has not answered for InactiveLimit.
struct EndInactive {
  JobId job;
  std::uint32_t restart_count = 0;
};

/// The components of a heterogeneous job, in their order: all of them are taken, or none.
struct SubmitHetJob {
  std::vector<SubmitJob> components;
};

/// PrologSlurmctld or EpilogSlurmctld of the run has ended. A prolog that `failed` lets the job start over, or ends it.
struct ControllerScriptEnded {
  JobId job;
  std::uint32_t restart_count = 0;
  std::uint64_t effect = 0;
  bool epilog = false;
  bool failed = false;
};

/// strigger --set. Those that exist are refused with trigger_duplicate, the others set; ids are the state's to give.
struct SetTriggers {
  std::vector<model::Trigger> triggers;
};
/// strigger --clear: those that meet all that is given.
struct ClearTriggers {
  std::uint32_t uid = 0;              // who asks; only root clears those of others
  std::uint32_t id = 0;               // 0: any
  JobId job{0};                       // 0: any
  std::uint32_t user_id = kNoVal32;   // NO_VAL: any
};
/// scontrol reboot: when they have no jobs any more. `asap`: they take no new ones until then.
struct RebootNodes {
  std::vector<model::NodeId> nodes;
  bool asap = false;
  std::uint32_t next_state = kNoVal32;  // afterwards: down, or with the flag resume in service; NO_VAL: as before
  std::string reason;
  std::uint32_t uid = 0;
  std::string power_action;  // in place of RebootProgram
  bool force = false;        // their jobs are requeued or fail
};
/// Something happened to a daemon, for which there may be triggers.
struct NoteEvent {
  model::TriggerEvent event;
};

/// The accounting daemon's books of this cluster have come, whole, or news of them: records that are new or take the
/// place of those with their id or name, and ids or names of those that are gone. Refused with stale when the books are
/// not those that the news was made for. Source: slurm 22.05 src/common/assoc_mgr.c.
struct PutBooks {
  std::uint64_t made_for = 0;  // ClusterState::books_version
  bool whole = false;
  acct::Books records;
  std::vector<std::uint32_t> assocs_gone, qos_gone, wckeys_gone, tres_gone, resources_gone;
  std::vector<std::string> users_gone, accounts_gone;
  std::vector<std::uint32_t> assocs_unused, qos_unused;  // what they have used so far is forgotten (RawUsage=0)
  struct RawUsage {
    std::uint32_t qos = 0;
    double raw = 0;
  };
  std::vector<RawUsage> qos_raw_usage;
};
/// scrontab: the user's file, with a job for each of its lines, takes the place of the one there was; without `text` it goes.
/// Jobs of the old one do not come back, and those that wait end.
struct UpdateCrontab {
  std::uint32_t uid = 0;
  std::optional<std::string> text;
  std::vector<SubmitJob> jobs;  // each with `cron`
};
/// When jobs of scrontabs that have run start next. Only the controller's clock knows the time of day.
struct SetCronStarts {
  struct Start {
    JobId job;
    TimeS at;
  };
  std::vector<Start> starts;
};

/// Running jobs give way to waiting ones, as Settings::preempt says: those for which that still holds.
struct PreemptJobs {
  struct Pair {
    JobId job;          // of a heterogeneous one, the first
    JobId preemptor;    // waits
    std::string partition;  // the one in which that wants to run
  };
  std::vector<Pair> pairs;
};

/// FairShareDampeningFactor until slurm.conf is read again.
struct SetDampening {
  std::uint16_t factor = 1;
};

/// The accounting daemon has the reports up to this one.
struct ForgetReports {
  std::uint64_t up_to = 0;
  std::uint64_t database_position = 0;  // Database::position with them
};
/// The leader has checked the accounting database, or an administrator has accepted it.
struct SetDatabase {
  Database database;
};
/// The leader has compared the groups of the users of pending jobs with AllowGroups.
struct SetBarredUsers {
  std::vector<model::BarredUsers> barred;
};
/// It knows nothing of the cluster, or not of its nodes: all that goes on is reported as if it began.
struct ReportAll {
  bool nodes_only = false;
};

/// What power saving decided, on an older state: each node is checked again.
struct PowerNodes {
  std::vector<model::NodeId> resume;   // are wanted, and begin to power up
  std::vector<model::NodeId> suspend;  // are not, and begin to power down
  std::vector<model::NodeId> off;      // SuspendTimeout is over
  std::vector<model::NodeId> late;     // ResumeTimeout is over
  std::vector<model::NodeId> retry;    // were down for that long enough, and may be given to jobs again
  bool empty() const { return resume.empty() && suspend.empty() && off.empty() && late.empty() && retry.empty(); }
};
/// scontrol update SuspendExcNodes= and the like. Refused with outdated when they are not `before` any more.
struct SetPowerExceptions {
  model::PowerExceptions before, after;
};

/// A step on the way from Slurm or back. Refused with outdated when the state has another revision than `to`.
struct SetMigration {
  Migration to;
};
/// A part of what slurmctld knew becomes ours (state/cluster/adoption.hpp).
struct Adoption;
struct Adopt {
  std::shared_ptr<const Adoption> records;
};
void fields(codec::Archive& ar, Adopt& command);
/// Applies what accounting recorded after the restored backup was made (state/cluster/restore.hpp).
struct LaterHistory;
struct ReconcileRestore {
  std::shared_ptr<const LaterHistory> history;
};
void fields(codec::Archive& ar, ReconcileRestore& command);
/// What has become of a job's dependencies on jobs of Slurm. Those that it does not have any more are passed over.
struct SettleDependencies {
  JobId job;
  std::vector<model::Dependency> dependencies;  // all of them, in its order
};

/// What slurm_bb_pools says now.
struct SetBufferPools {
  std::vector<model::BufferPool> pools;
};
/// These jobs get their burst buffers, as far as they still can; of an array, its next task.
struct StageIn {
  std::vector<JobId> jobs;
};
/// The function of burst_buffer.lua that a job's buffer waited for has returned.
struct BufferStepEnded {
  JobId job;
  std::uint32_t turn = 0;                // model::BurstBuffer::turn
  std::optional<std::string> failure;    // what it said, where it failed
  bool tear_down = false;                // Flags=TeardownFailure
  std::uint64_t size = 0;                // of slurm_bb_real_size
  std::vector<std::string> environment;  // of slurm_bb_paths
};

/// The accounting daemon's record of our federation.
struct SetFederation {
  std::string name;
  model::ClusterId self = 0;  // 0: the cluster is in none
  std::vector<fed::Member> members;
  std::optional<std::uint64_t> made_for;  // rejected with outdated unless this is Federation::revision
};
/// Reply::results has one entry per message: Errc::error for a lock that is not granted.
struct SiblingMessages {
  model::ClusterId from = 0;
  std::vector<fed::Message> messages;
  std::vector<SubmitJob> copies;  // one for each Kind::submit whose `code` is 0
};
/// What happened on a connection with a sibling.
struct SiblingEvent {
  enum class Kind : std::uint8_t {
    connected,  // to us; it listens at `host`:`port`
    responded,  // to our messages `up_to`, of which the locks `granted` succeeded
    unreachable,
  };
  Kind kind = Kind::connected;
  model::ClusterId cluster = 0;
  std::string host;
  std::uint16_t port = 0;
  std::uint64_t up_to = 0;
  std::vector<std::uint64_t> granted;
};
/// Runs the timers of federated jobs.
struct FederationTick {
  bool new_leader = false;
  std::vector<fed::Message> resolved;  // of test_watches()
};
/// scancel --sibling.
struct RemoveSiblingJob {
  JobId job;
  model::ClusterId cluster = 0;
};
/// flurm federation release.
struct ReleaseJobLock {
  JobId job;
};
/// flurm federation routing, disable and enable, or a sample of the members' loads.
struct SetRouting {
  std::optional<fed::Policy> policy;
  model::ClusterSet disable = 0, enable = 0;
  std::optional<fed::Loads> loads;
};

/// Starts a queued step, which was placed on an older state. Errors: as CreateStep.
struct StartQueuedStep {
  CreateStep step;  // without its request
};
/// swait listens at `host`:`port`. Errors: steps_drained, eagain (too many wait).
struct AwaitSteps {
  JobId job;
  std::string host;
  std::uint16_t port = 0;
  std::uint32_t uid = 0;
};

/// Changes nothing. It carries the audit request of an action outside the state, such as a new debug level.
struct RecordAction {
  /// Of a change in the accounting daemon: its wire::AccountsCommit::id. Errors: already_done.
  std::uint64_t accounts_commit = 0;
};

/// Moves the cluster's time back to `to`. Errors: already_done (it is not ahead).
struct ResetTime {
  static constexpr std::int64_t kToleranceS = 10;  // the clocks of successive leaders may differ by so much
  TimeS to;
};

/// The result of an effect::ReduceMemory: the job's nodes have the limit `mib`, unless one has failed.
struct MemoryReduced {
  std::uint64_t effect = 0;
  std::uint32_t mib = 0;
  std::string failed_node;
};

/// The result of an effect::CheckRetry. Errors: disabled (the job has ended; the text says why), already_done.
struct RetryChecked {
  std::uint64_t effect = 0;
  std::string refusal;               // empty: the job is retried
  std::optional<UpdateJobs> update;  // its owner's, for a larger request
  std::string options;               // the same for people
  std::string avoided_nodes;         // replaces model::Recovery::avoided_nodes
  std::uint32_t pause_s = 0;         // before the retry can start
  bool holds = false;                // its prolog or epilog has failed on two nodes
  bool continues = false;            // it uses a continuation instead of a retry
  std::uint32_t keep_nodes_s = 0;    // for which it keeps its sound nodes
};

/// flurm update: the options that are set replace those of the jobs that have not ended.
struct SetRetryOptions {
  std::vector<Target> targets;
  conf::RetryOptions options;
};

/// flurm rerun: finished jobs run again at once, all of them or none.
struct RerunJobs {
  /// Jobs with the same request.
  struct Group {
    std::vector<JobId> jobs;
    model::TaskSet tasks;  // of the array, with a record of their own or purged
    UpdateJobs update;     // its targets are ignored
  };
  /// A purged job, of which `job` is a new, held submission. That is released, and dependencies then name it.
  struct Replaced {
    JobId job;
    model::TaskSet succeeded, failed;  // the tasks that were not submitted again
    std::vector<FailedTask> failures;  // of some of the failed ones
  };
  JobId job;  // or its array, or the leader of its heterogeneous job
  std::vector<Group> groups;
  std::optional<Replaced> replaced;
  std::vector<JobId> dependents;  // cancelled for their dependencies; each comes after those that it waits for
};

/// A run has made no progress for its stall timeout. The job gets its --signal, and ends if the time for that is over.
/// Errors: already_done, also if it was suspended meanwhile.
struct JobStalled {
  JobId job;
  std::uint32_t restart_count = 0;
  TimeS suspend_time;  // as in the job
  std::string evidence;
};

/// What BadNodes and NodeCheck decided on an older state: each action is checked again.
struct ActOnNodes {
  struct Check {
    std::string program;    // empty: NodeCheck is off
    std::string directory;  // of its output, with %h and %n as in SlurmdSpoolDir
    std::string user;
    std::uint32_t uid = 0, gid = 0, minutes = 0;
    bool quarantines = false;  // a node that fails
  };
  std::vector<model::NodeAction> actions;
  std::uint32_t quarantine_max = 0;
  Check check;
};

/// A run's GPUs were found idle, or in use again. The reply's text is "cancel" or "requeue" if that ends the run.
/// Errors: already_done, also if it was suspended meanwhile.
struct IdleGpusJudged {
  JobId job;
  std::uint32_t restart_count = 0;
  TimeS suspend_time;  // as in the job
  model::IdleGpus record;
  bool ends_job = false;
};

/// flurm budget, or the budgets of a file of flurm accounts apply: all of it, or nothing. Errors: budget::Ledger::change().
struct ChangeBudgets {
  std::shared_ptr<const budget::Change> change;
};
void fields(codec::Archive& ar, ChangeBudgets& command);

/// Running jobs move to an earlier QOS of their lists. It was decided on an older state, so each is checked again.
struct PromoteJobs {
  struct Promotion {
    JobId job;
    std::uint32_t restart_count = 0;
    std::uint32_t qos = 0;
  };
  std::vector<Promotion> promotions;
};
void fields(codec::Archive& ar, PromoteJobs& command);

/// What the leader has found idle, and why.
struct IdleSample;
struct CountIdle {
  std::shared_ptr<const IdleSample> sample;
};
void fields(codec::Archive& ar, CountIdle& command);

using CommandKinds =
    std::variant<Configure, SubmitJob, Schedule, CancelJobs, UpdateJobs, RequeueJobs, SuspendJobs, EndBatch,
                 NodeCleaned, LaunchAnswered, RegisterNode, NodesSeen, UpdateNodes, PutPartition, DeletePartition,
                 EffectsDone, Tick, TopJobs, UseFormat, SetDrain, PutReservation, DeleteReservation, AddNodes,
                 RemoveNode, AwaitStart, EndAllocation, CreateStep, QueueStep, EndStep, SignalStep, UpdateStep,
                 EndInactive, SubmitHetJob, ControllerScriptEnded, SetTriggers, ClearTriggers, NoteEvent, RebootNodes,
                 PutBooks, ForgetReports, ReportAll, UpdateCrontab, SetCronStarts, PreemptJobs, SetDampening,
                 PowerNodes, SetPowerExceptions, SetMigration, Adopt, SettleDependencies, SetBufferPools, StageIn,
                 BufferStepEnded, SetFederation, SiblingMessages, SiblingEvent, FederationTick, RemoveSiblingJob,
                 ReleaseJobLock, SetRouting, StartQueuedStep, AwaitSteps, ReconcileRestore, ChangeSignIns,
                 RecordAction, ResetTime, MemoryReduced, RetryChecked, JobStalled, ActOnNodes, IdleGpusJudged,
                 BeginTerm, ContradictState, AcceptState, SetDatabase, SetBarredUsers, ChangeConfigFiles,
                 SetRetryOptions, RerunJobs, UpdateGpus, RequestNodeCheck, ChangeBudgets, PromoteJobs, CountIdle>;

namespace detail {

/// Where `Kind` stands among the kinds; their number if it is none of them.
template <class Kind, class... Kinds>
consteval std::size_t position_among(const std::variant<Kinds...>*) {
  std::size_t position = 0;
  (void)((std::is_same_v<Kind, Kinds> || (++position, false)) || ...);
  return position;
}
template <class Kind>
inline constexpr std::size_t kPositionOf = position_among<Kind>(static_cast<const CommandKinds*>(nullptr));

}  // namespace detail

/// One of the kinds. It is made, copied and destroyed in command.cpp: the variant's own functions for that, one for each
/// kind, would take every file that handles a command some seconds to compile.
struct Command final : CommandKinds {
  template <class Kind>
    requires(detail::kPositionOf<Kind> < std::variant_size_v<CommandKinds>)
  Command(Kind kind) : Command(detail::kPositionOf<Kind>, &kind) {}
  Command();
  Command(const Command&);
  Command(Command&&) noexcept;
  Command& operator=(const Command&);
  Command& operator=(Command&&) noexcept;
  ~Command();

  /// Set if a person asked for the command; apply() then adds a record to the audit trail.
  std::shared_ptr<const audit::Request> audit_request;

 private:
  Command(std::size_t position, void* moved_from);
};

/// One entry of the log.
struct Entry {
  TimeS now;  // stamped by the leader
  Command command;
  RequestId id{};
};

/// "SubmitJob", "Tick", …: for people.
std::string_view command_name(const Command& command);

/// An entry in one line, for people; scripts and other long texts are cut.
std::string describe(const Entry& entry);

/// The format from which on the command exists; UseFormat is in the one that it brings.
std::uint16_t format_of(const Command& command);
bool exists_in(std::uint16_t format, const Command& command);

/// The stored form, in a format that is not older than format_of(). Errors of decode: corrupt (also a command that this
/// release does not know).
std::string encode(const Entry& entry, std::uint16_t format);
Result<Entry> decode(std::string_view bytes);

}  // namespace flurm::state
