// model/job.hpp — a job: what was asked for (JobRequest, JobPayload) and what has become of it (Job).
//
// All are values. A Job is shared as shared_ptr<const Job> and replaced on change; the heavy parts (script,
// environment, request) are shared between its versions.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/boxed.hpp"
#include "base/shared_text.hpp"
#include "base/slurm_numbers.hpp"
#include "base/types.hpp"
#include "model/attempt.hpp"
#include "model/burst_buffer.hpp"
#include "model/cron.hpp"
#include "model/federated.hpp"
#include "model/gres.hpp"
#include "model/job_state.hpp"
#include "model/node_share.hpp"
#include "model/step_usage.hpp"
#include "model/task_set.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::model {

using flurm::kMemoryPerCpu;

/// Bits of JobRequest::bitflags that FLURM acts on (slurm 22.05 slurm/slurm.h).
namespace job_bit {
inline constexpr std::uint64_t kill_invalid_dependency = 1u << 0, no_kill_invalid_dependency = 1u << 1,
                               gres_enforce_bind = 1u << 4, test_now_only = 1u << 5, spread_job = 1u << 8,
                               use_min_nodes = 1u << 9, ntasks_set = 1u << 14, cpus_set = 1u << 15,
                               was_running = 1u << 20, cron_job = 1u << 22, memory_set = 1u << 23,
                               backfill_sched = std::uint64_t{1} << 32, external = 1U << 24,
                               step_manager = std::uint64_t{1} << 41, spread_segments = std::uint64_t{1} << 43,
                               consolidate_segments = std::uint64_t{1} << 44,
                               expedited_requeue = std::uint64_t{1} << 45;  // slurm 25.11
}

/// Bits of JobRequest::mail_type (slurm 22.05 slurm/slurm.h MAIL_*).
namespace mail_bit {
inline constexpr std::uint16_t begin = 1 << 0, end = 1 << 1, fail = 1 << 2, requeue = 1 << 3, stage_out = 1 << 8,
                               array_tasks = 1 << 9;
inline constexpr std::uint16_t time_100 = 1 << 4, time_90 = 1 << 5, time_80 = 1 << 6, time_50 = 1 << 7;
inline constexpr std::uint16_t any_time = time_100 | time_90 | time_80 | time_50, invalid_dependency = 1 << 10;
inline constexpr std::uint16_t idle_gpus = 1 << 15;  // FLURM's own; sent whatever the job's mail type
}

/// The parts that never change after submission and that only the launch needs.
struct JobPayload {
  SharedText script;
  std::vector<std::string> argv;
  SharedTexts environment;                     // NAME=value
  std::vector<std::string> spank_environment;  // NAME=value
  std::string x11_cookie, x11_target;          // of --x11: the key to the display, and the display's host or socket
  std::uint16_t x11_target_port = 0;           // 0: x11_target is a socket
  bool operator==(const JobPayload&) const = default;
};

/// What was asked for, after defaults that need no cluster state. The attributes are the rows of job_attributes.def.
struct JobRequest {
#define JOB_TEXT(since, name, most, rules) SharedText name;
#define JOB_NUMBER(since, type, name, unset, rules) type name = unset;
#include "model/job_attributes.def"
#undef JOB_TEXT
#undef JOB_NUMBER
  bool operator==(const JobRequest&) const = default;
};

/// One job that this one waits for (slurm 22.05 src/slurmctld/slurmctld.h SLURM_DEPEND_*).
struct Dependency {
  enum class Type : std::uint16_t {
    after = 1, after_any, after_not_ok, after_ok, singleton, expand, after_correspond, after_burst_buffer,
  };
  enum class State : std::uint8_t { unfulfilled, fulfilled, failed };
  Type type = Type::after_any;
  JobId job;                              // the array's job for a task of an array
  std::uint32_t task = kNoVal32;          // NO_VAL: a plain job; kInfinite32: the whole array
  std::uint32_t after_minutes = 0;        // "after:ID+minutes"
  bool or_next = false;                   // "?": one of them is enough
  State state = State::unfulfilled;
  bool operator==(const Dependency&) const = default;
};

/// A job's place in its array. Tasks that have not started share one record, whose `pending` names them.
struct ArrayPart {
  JobId array_job;                 // the id sbatch printed
  std::uint32_t task = kNoVal32;   // NO_VAL while the record stands for `pending`
  TaskSet pending;                 // empty for a single task
  std::uint32_t max_running = 0;   // "%N"; 0 without limit
  std::uint32_t task_count = 0;    // tasks at submission
  std::uint32_t task_min = 0, task_max = 0, task_step = 1;  // as SLURM_ARRAY_TASK_* tell the tasks

  // kept in the array's own record, for one mail about all tasks
  std::uint32_t tasks_ended = 0;
  std::uint32_t least_status = 0, worst_status = 0;  // wait statuses of those
  bool task_begun = false, task_requeued = false;
  bool operator==(const ArrayPart&) const = default;
};

/// A job's place in its heterogeneous job, whose components wait for one another and start together.
struct HetPart {
  std::uint32_t offset = 0;        // 0: the leader, whose id sbatch printed and whose script runs
  std::vector<JobId> components;   // all of them, by offset
  JobId leader() const { return components.front(); }
  bool operator==(const HetPart&) const = default;
};

/// The IMEX channel of one segment of a job.
struct SegmentChannel {
  std::uint32_t channel = 0;
  std::string nodes;  // a hostlist
  bool operator==(const SegmentChannel&) const = default;
};
void fields(codec::Archive& ar, SegmentChannel& segment);

/// Resources given to a job, in node order.
struct Allocation {
  std::vector<NodeShare> shares;
  std::string nodes;                     // the same as a hostlist
  bool whole_node = false;
  std::uint32_t imex_channel = 0;  // 0: none
  std::string resv_ports;  // --resv-ports
  std::string license_choice;  // of a request with alternatives ("a|b:2"), the one that the job holds
  std::string layer_licenses;  // what it holds of hierarchical resources (model/resource_hierarchy.hpp)
  std::vector<SegmentChannel> segment_channels;  // empty: `imex_channel` serves all nodes
  std::uint32_t reduced_memory_mib = 0;          // per node, once it has given memory back
  std::uint32_t total_cpus() const;
  std::uint64_t most_memory_mib() const;  ///< on one node
  const NodeShare* share_on(NodeId node) const;  ///< null: the job does not have the node
  bool operator==(const Allocation&) const = default;
};

/// What gave a job its place (slurm 22.05 slurm/slurmdb.h SLURMDB_JOB_FLAG_SUBMIT, SCHED, BACKFILL).
enum class StartedBy : std::uint8_t {
  unknown,     // it waits
  submission,  // an allocation that had its place at once
  main,        // its turn had come
  backfill,    // jobs before it waited on, and it does not delay them
};

/// PriorityFlags=INCR_ONLY: the most that a job's factors have come to in a partition, without nice and site factor.
struct PriorityReached {
  std::string partition;
  std::uint32_t sum = 0;
  bool operator==(const PriorityReached&) const = default;
};
void fields(codec::Archive& ar, PriorityReached& reached);
/// What the ended steps of a run used; all 0 where no JobAcctGatherType measures.
struct JobUse {
  std::uint64_t script_cpu_us = 0, steps_cpu_us = 0;
  std::uint64_t node_memory_bytes = 0;  // of the step that had most, on one node
  std::uint32_t gpu_percent = kNoVal32;  // of one GPU: the sum of the tasks' peaks, of the step that had most
  std::uint64_t gpu_memory_bytes = 0;    // likewise
  bool operator==(const JobUse&) const = default;
};

/// What an operator has set with scontrol update. Limits on it do not apply to the job.
namespace limit_override {
inline constexpr std::uint8_t time = 1, cpus = 2, nodes = 4, memory = 8;
}

/// A million may wait, so what most jobs lack takes the room of a pointer.
struct Job {
  JobId id;
  std::uint64_t sluid = 0;               // of this run (base/sluid.hpp); 0 before format 11
  std::shared_ptr<const JobRequest> request;
  std::shared_ptr<const JobPayload> payload;
  Boxed<ArrayPart> array;
  Boxed<HetPart> het;
  std::shared_ptr<const CronEntry> cron;  // of a line of a scrontab

  JobState state;
  JobReason reason = JobReason::none;
  SharedText state_desc;
  std::vector<Dependency> dependencies;  // the ones still in the way; also failed ones

  std::uint32_t priority = 0;            // 0 held
  bool direct_set_priority = false;      // by an operator: the scheduler leaves it alone
  std::uint32_t time_limit = kNoVal32;   // minutes, the resolved one; kInfinite32 without limit
  std::string partition;                 // the one it runs in or will; a comma list while several are possible
  SharedText other_partitions;           // of a run: the list for the next one; before format 22 without `partition`

  TimeS submit_time, eligible_time, accrue_time, start_time, end_time, suspend_time, resize_time, last_sched_eval,
      preempt_time;
  std::int64_t suspended_s = 0;          // seconds it has been suspended in this run
  std::int64_t ran_before_suspend_s = 0; // seconds it ran before the present suspension
  TimeS time_limit_signaled;             // warn signal was sent
  std::uint32_t restart_count = 0;
  std::uint32_t exit_code = 0;           // wait status of the batch script
  std::uint32_t derived_exit_code = 0;
  std::uint32_t cancelled_by = kNoVal32; // user id
  std::string batch_host;
  SharedText failed_node;
  SharedText sched_nodes;                // nodes planned for it
  bool requeue_allowed = true;
  std::uint32_t launch_failures = 0;  // in a row; a job with too many of them is held

  std::shared_ptr<const Allocation> allocation;   // kept after the end for display
  std::vector<NodeId> completing_nodes;           // have not finished cleaning up
  bool preferred = false;                         // its nodes have the features of --prefer
  bool launched = false;                           // the batch host acknowledged the launch of this run
  SharedText reservation;                          // in which it runs or ran; of several that it named, or a magnetic one
  std::uint32_t next_step = 0;                     // number of the next step of this run
  bool start_awaited = false;                      // its client waits to be told that it starts
  bool controller_epilog = false;                  // EpilogSlurmctld of this run has not ended yet
  // for accounting
  JobReason waited_for = JobReason::none;  // the last reason to wait beside priority and resources
  bool batch_step = false, extern_step = false;  // reported as begun, and not yet as ended
  std::shared_ptr<const StepUsage> extern_usage;  // of the nodes where the extern step is over
  std::uint64_t steps_energy_j = 0;               // of this run's steps that are over, but the batch and extern step
  std::uint32_t assoc = 0, qos = 0;                // ids in the books of accounting; 0: none
  bool qos_by_operator = false;                    // who may give a job any QOS, also one that its user may not use
  std::uint8_t limits_overridden = 0;              // limit_override
  bool time_limit_implied = false;                 // not from --time, DefaultTime or an update (state/jobs/time_limit.hpp)
  JobUse used;
  // for gang scheduling
  bool waits_turn = false;  // suspended because others have its cores for now, not by a person
  std::uint64_t turn = 0;   // among jobs that take turns: who has the lowest number goes first

  StartedBy started_by = StartedBy::unknown;  // of this run
  std::uint32_t next_step_node = 0;  // from where on the next step takes nodes, among those of the allocation by rank
  std::uint32_t predicted_s = 0;              // of this run, at its start (model/run_history.hpp)
  Outcome outcome = Outcome::none;            // of this run
  bool is_only_promoted = false;              // resize_time is that of a promotion, and this run never changed its size
  bool epilog_failed = false;                 // of this run, on a node; known of jobs with --requeue=expedite
  std::vector<PriorityReached> priority_reached;
  std::uint64_t db_index = 0;  // of this run's record in accounting, where slurmctld began that; else 0
  std::shared_ptr<const BurstBuffer> buffer;  // null: it asked for none
  Boxed<Federated> fed;                       // null outside a federation
  Boxed<Recovery> recovery;

  bool is_component_of(const HetPart& other) const { return het && het->leader() == other.leader(); }
  /// It has no burst buffer, or one that is ready for it to start.
  bool staged_in() const { return !buffer || buffer->step == BufferStep::staged_in; }
  /// Another cluster has, or must first grant, the right to start it.
  bool awaits_lock() const { return fed && fed->blocked; }
  /// This is the origin's record of a job that another cluster has started. Its base state is still pending.
  bool runs_elsewhere() const { return state.pending() && state.has(job_flag::revoked) && fed && fed->started; }
  /// Nothing is left of a burst buffer.
  bool staged_out() const { return !buffer || buffer->step == BufferStep::complete; }
  /// When accounting's present record of it begins: its submission, or the last change of its size.
  TimeS recorded_since() const { return resize_time ? resize_time : submit_time; }
  bool was_resized() const { return resize_time && !is_only_promoted; }
  /// Time the job is charged for in its present or last run, seconds.
  std::int64_t run_time(TimeS now) const;
  /// It cannot end by its deadline any more: a job that could start if there was room needs its time limit (or
  /// --time-min) for that.
  bool misses_deadline(TimeS now) const;
  /// The reservations that it is in or asked for, as clients see them.
  const std::string& shown_reservation() const {
    return request->reservation.empty() ? reservation : request->reservation;
  }
  /// The licenses that its run holds or held; before a run, those that it requests.
  const std::string& licenses() const {
    return allocation && !allocation->license_choice.empty() ? allocation->license_choice : request->licenses.str();
  }
  const std::string& layer_licenses() const {
    static const std::string kNone;
    return allocation ? allocation->layer_licenses : kNone;
  }
  /// Where a batch job writes: as asked for, or the pattern that stands for its usual file (slurm 24.05).
  std::string std_out_pattern() const {
    if (!request->batch || !request->std_out.empty()) return request->std_out.str();
    return array ? "slurm-%A_%a.out" : "slurm-%j.out";
  }
  std::uint32_t pending_count() const { return array && array->task == kNoVal32 ? array->pending.count() : 1; }
  /// Shared parts are compared by their address. A new one belongs into has_shared_parts() of job_sharing.cpp, too.
  bool operator==(const Job&) const = default;
};

void fields(codec::Archive& ar, JobPayload& payload);
void fields(codec::Archive& ar, JobRequest& request);
void fields(codec::Archive& ar, Dependency& dependency);
void fields(codec::Archive& ar, ArrayPart& part);
void fields(codec::Archive& ar, HetPart& part);
void fields(codec::Archive& ar, Allocation& allocation);
/// With `payload` and `request` inside.
void fields(codec::Archive& ar, Job& job);
/// What comes after those two.
void progress_fields(codec::Archive& ar, Job& job);

/// Pending, and neither held nor waiting for a dependency.
inline bool is_released(const Job& job) { return job.state.pending() && job.priority != 0 && job.dependencies.empty(); }

/// Other jobs cannot have the sound nodes of its last run. That begins while it completes, as they become free.
inline bool withholds_nodes(const Job& job) {
  return job.recovery && job.recovery->kept.until && (job.state.completing() || is_released(job));
}
/// It does so while it waits for a replacement of the failed node.
inline bool keeps_nodes(const Job& job) { return withholds_nodes(job) && is_released(job); }

/// "12", "12_3", or "12_[4-9]" for the pending tasks of an array.
std::string record_name(const Job& job);
/// As squeue shows the job: record_name(), or "12+1" for a component of a heterogeneous job.
std::string job_label(const Job& job);

}  // namespace flurm::model
