// state/cluster_state.hpp — everything the cluster knows, as one value.
//
// One thread changes it, by apply() only (state/apply.hpp). A copy costs a few pointers and is the snapshot that
// readers, the planner and the snapshot writer work from: the maps share structure, entities are immutable.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "acct/books.hpp"
#include "acct/fair_share.hpp"
#include "acct/usage.hpp"
#include "base/persistent_map.hpp"
#include "base/special_members.hpp"
#include "base/types.hpp"
#include "federation/federation.hpp"
#include "model/format.hpp"
#include "model/job.hpp"
#include "model/node.hpp"
#include "model/node_health.hpp"
#include "model/partition.hpp"
#include "model/reservation.hpp"
#include "model/run_history.hpp"
#include "model/step.hpp"
#include "model/step_uses.hpp"
#include "model/trigger.hpp"
#include "state/jobs/array_progress.hpp"
#include "state/jobs/attempts.hpp"
#include "state/audit/trail.hpp"
#include "state/accounting/database.hpp"
#include "state/jobs/dependency_watch.hpp"
#include "state/effect.hpp"
#include "state/accounting/goodput.hpp"
#include "state/cluster/config_history.hpp"
#include "state/cluster/lineage.hpp"
#include "state/cluster/migration.hpp"
#include "state/accounting/report.hpp"
#include "state/session.hpp"
#include "state/cluster/sign_ins.hpp"
#include "state/jobs/task_results.hpp"
#include "state/accounting/totals.hpp"
#include "state/preemption/turn_watch.hpp"

namespace flurm::budget {
class Ledger;
}

namespace flurm::state {

class IdleHistory;
struct RecentUse;

/// Effects of one job stand side by side under these keys. Two open effects never share the low half of their ids.
constexpr std::uint64_t effect_key(const Effect& effect) {
  return std::uint64_t{effect.job.v} << 32 | (effect.id & 0xffffffff);
}

constexpr std::uint64_t step_key(JobId job, std::uint32_t slot) { return std::uint64_t{job.v} << 32 | slot; }

/// A finished job and when it finished, in the order of finishing: the queue of jobs to forget.
struct Finished {
  JobId job;
  TimeS end_time;
  bool operator==(const Finished&) const = default;
};

/// Whether new jobs are taken: `flurm drain`.
struct Drain {
  bool on = false;
  TimeS since;
  std::string reason;  // may be empty
  /// What a refused submitter is told.
  std::string text() const { return "job submission is disabled" + (reason.empty() ? "" : ": " + reason); }
  bool operator==(const Drain&) const = default;
};

/// The last restore from a backup (state/cluster/restore.hpp).
struct Restored {
  TimeS backup_time;         // 0: never restored
  bool reconciling = false;  // the jobs have not been compared with accounting yet
};

enum class Rule : std::uint16_t;  // state/rules.hpp

struct ClusterState {
  FLURM_DECLARE_SPECIAL_MEMBERS(ClusterState);

  /// In which all of this is stored, entries of the log too (state/format.hpp).
  std::uint16_t format = model::kOldestFormat;
  bool follows(Rule rule) const { return format >= static_cast<std::uint16_t>(rule); }
  std::uint64_t sequence = 0;  // commands applied
  TimeS now;                   // time of the newest command; only ResetTime moves it back
  TimeS time_reset;            // the last time to which it did; nodes may know a later start of older jobs
  model::Settings settings;
  ConfigHistory configuration;

  std::uint32_t next_job_id = 1;
  std::uint32_t lowest_priority = 0xffff0000;  // slurm 22.05 src/slurmctld/slurmctld.h TOP_PRIORITY
  std::uint64_t last_sluid = 0;                // given to a job
  std::uint64_t next_effect_id = 1;
  std::uint64_t next_finished = 1;
  model::NodeId next_node_id = 0;  // above all that are in use
  TimeS next_node_purge;           // 0: no node is removed

  PersistentMap<model::Job> jobs;                                       // by JobId::v
  PersistentMap<model::Node> nodes;                                     // by NodeId
  std::vector<std::shared_ptr<const model::Partition>> partitions;      // in configuration order
  std::vector<std::shared_ptr<const model::Reservation>> reservations;  // in the order of their making
  std::uint32_t last_reservation_id = 0;
  std::vector<model::BarredUsers> barred_users;  // for each partition that has AllowGroups
  std::vector<std::shared_ptr<const model::Trigger>> triggers;  // in the order of their making
  std::uint32_t last_trigger_id = 0;
  std::vector<model::TriggerEvent> events;  // what triggers look at with the next Tick; each once
  PersistentMap<Effect> effects;     // by Effect::id
  PersistentMap<Finished> finished;  // by order of finishing
  PersistentMap<model::Step> steps;  // (job << 32 | slot), of jobs that have nodes
  Sessions sessions;                 // of the controllers that proposed lately
  Drain drain;
  Migration migration;
  Restored restored;
  Lineage lineage;
  fed::Federation federation;
  std::string license_deficits;  // remote licenses of our share that are in use elsewhere, as a list of licenses
  Totals totals;
  PersistentMap<model::RunHistory> run_history;  // by user id
  PersistentMap<UserSignIns> sign_ins;           // by user id
  PersistentMap<model::Crontab> crontabs;  // by user id
  std::vector<model::BufferPool> buffer_pools;
  audit::Trail audit_trail;
  PersistentMap<TaskResults> task_results;  // by their key
  Attempts attempts;
  PersistentMap<model::UserFailures> user_failures;  // by user id
  TimeS node_checks_since;                           // when NodeCheck was first used
  Goodput goodput;
  std::shared_ptr<const IdleHistory> idle_history;  // null before the first sample
  PersistentMap<RecentUse> recent_use;              // of jobs with the same user and name
  std::shared_ptr<const budget::Ledger> budgets;    // null: there never were any

  // Of accounting: this cluster's part of the accounting daemon's books, and what has been used.
  std::shared_ptr<const acct::Books> books = std::make_shared<const acct::Books>();
  std::uint64_t books_version = 0;           // grows with each change of the books
  PersistentMap<acct::Usage> assoc_usage;    // by id of the association
  PersistentMap<acct::Usage> qos_usage;      // by id of the QOS
  TimeS usage_counted;                       // until when running jobs have been counted in, and all of it has faded
  TimeS usage_reset;                         // when it began anew (PriorityUsageResetPeriod)
  Database database;
  std::vector<OrphanedUsage> orphaned_usage;

  /// Beside slurmctld: the part of that usage which FLURM's own jobs caused.
  PersistentMap<acct::Usage> own_assoc_usage, own_qos_usage;

  PersistentMap<Report> reports;       // by Report::number
  std::uint64_t next_report = 1;
  std::uint64_t reports_dropped = 0;   // of steps, beyond Settings::reports_max; since the beginning

  // Of jobs that take turns on the same cores.
  std::uint64_t next_turn = 1;
  TimeS slice_began;                   // since when who has the cores now has had them

  std::uint16_t last_step_port = 0;    // place in Settings::step_port_min... of the port given to a step last

  // Derived from the above; not stored.
  PersistentMap<model::Job> pending;       // jobs that wait
  PersistentMap<model::Job> active;        // running, suspended, completing
  PersistentMap<model::Job> dependent;     // waiting ones that have dependencies
  PersistentMap<model::Job> planned;       // waiting ones that have sched_nodes
  PersistentMap<model::Job> timed;         // waiting ones that a tick has to look at: is_timed()
  PersistentMap<model::Job> buffered;      // jobs whose burst buffer is not complete
  PersistentMap<model::Job> stall_watched;  // running jobs with a stall timeout
  PersistentMap<model::Job> keeping;       // jobs for which model::withholds_nodes() holds
  PersistentMap<JobId> replacements;       // (replaced job << 32 | job); see state/jobs/replacement.hpp
  PersistentMap<JobId> array_tasks;        // (array job << 32 | task) of the tasks with a record of their own
  PersistentMap<ArrayCounts> array_counts;  // of those, by array job
  TaskRecords task_records;                 // and of all arrays
  PersistentMap<TaskRecords> task_records_by_user;  // only those that wait or have not started
  std::uint64_t failed_tasks_kept = 0;      // among the task_results
  PersistentMap<Effect> job_effects;       // (job << 32 | low half of the effect's id)
  PersistentMap<model::StepUses> step_sums;  // by job; kept from the second step on that runs at the same time
  PersistentMap<std::vector<std::uint64_t>> steps_with_ports;  // their keys, by node
  std::uint64_t step_reports = 0;          // among the reports
  PersistentMap<std::uint32_t> submitted;  // jobs that have not ended, by acct::scope_key(), tasks counted
  std::uint64_t tasks_without_record = 0;  // of all arrays, beyond the one record that stands for them
  std::uint64_t pending_tasks = 0;         // jobs that wait, each task of an array counted
  PersistentMap<model::Job> federation_timers;  // jobs with Federated::due
  std::vector<JobId> unsettled;                 // federated jobs that have changed; only inside apply()
  DependencyWatch dependency_watch;
  TurnWatch turn_watch;
  bool dependencies_stale = false;  // jobs changed such that dependencies must be tested; only set inside apply()
  bool turns_stale = false;         // and such that others may have their cores; only inside apply()
  std::shared_ptr<const std::map<std::string, model::NodeId, std::less<>>> node_ids;  // configured names
  acct::KeptFactors kept_factors;  // of the last command that asked; they may be outdated

  // When something last changed, for clients that ask "anything new since?".
  TimeS jobs_changed, nodes_changed, partitions_changed, config_changed, reservations_changed;

  const model::Job* job(JobId id) const { return jobs.find(id.v); }
  /// One of `het`'s components. Null once it is forgotten, also when a later job has got its number.
  const model::Job* component(const model::HetPart& het, JobId id) const {
    const model::Job* found = job(id);
    return found && found->is_component_of(het) ? found : nullptr;
  }
  /// A step by its slot, which for most is its number; none that waits has one.
  const model::Step* step(JobId job, std::uint32_t slot) const { return steps.find(step_key(job, slot)); }
  /// Visits the job's steps in the order of their slots, from `first_slot` on: `visit(const shared_ptr<const Step>&)`.
  template <class Visit>
  void for_steps_of(JobId job, Visit&& visit, std::uint32_t first_slot = 0) const {
    steps.for_each_from(step_key(job, first_slot), [&](std::uint64_t key, const auto& step) {
      if (key >> 32 != job.v) return false;
      visit(step);
      return true;
    });
  }
  /// The same for those that wait, as they stand in line.
  template <class Visit>
  void for_waiting_steps_of(JobId job, Visit&& visit) const {
    const auto if_waiting = [&](const auto& step) {
      if (!step->running()) visit(step);
    };
    for_steps_of(job, if_waiting, model::kFirstStepInLine);
  }
  const model::Node* node(model::NodeId id) const { return nodes.find(id); }
  /// Those of slurm.conf and the cluster's share of those that accounting keeps for several: "a:2,b@server:5".
  std::string licenses() const;
  const model::Node* node(std::string_view name) const;
  const model::Partition* partition(std::string_view name) const;
  const model::Partition* default_partition() const;
  const model::Reservation* reservation(std::string_view name) const;
  /// The record of an array's task: its own, or the one that stands for the unstarted tasks. Null: no such task.
  const model::Job* array_task(JobId array_job, std::uint32_t task) const;
  /// All records of the array, or the job itself when it is none.
  std::vector<const model::Job*> with_array(JobId id) const;
  /// The first of them; null when there is none.
  const model::Job* first_of_array(JobId id) const;
  /// Those of them that are one of `tasks`, in the same order.
  std::vector<const model::Job*> tasks_among(JobId id, const model::TaskSet& tasks) const;
};

/// It waits, and has a deadline, is kept from gaining age, or begins some minutes after another job.
bool is_timed(const model::Job& job);

/// What the running steps of a job have taken of it.
model::StepUses step_uses(const ClusterState& state, JobId job);

/// A number that is equal on members whose states are equal. Independent of how the state was reached.
std::uint64_t state_hash(const ClusterState& state);

/// The whole state as JSON, for people and tools.
std::string describe(const ClusterState& state);

/// The stored form in the state's format, and back with everything derived rebuilt. Errors: corrupt.
std::string save(const ClusterState& state);
Result<ClusterState> load(std::string_view bytes);

}  // namespace flurm::state
