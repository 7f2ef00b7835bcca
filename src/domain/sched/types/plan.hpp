// sched/types/plan.hpp — the planner: an immutable view of the cluster in, decisions out.
//
// Pure: equal input gives an equal plan. It runs on a worker thread on its own copy of the view, as long as it takes;
// whoever applies the plan checks each placement against the cluster of that moment and drops what no longer fits.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "acct/books.hpp"
#include "acct/usage.hpp"
#include "base/persistent_map.hpp"
#include "base/result.hpp"
#include "model/backfill.hpp"
#include "model/job.hpp"
#include "model/node.hpp"
#include "model/node_health.hpp"
#include "model/partition.hpp"
#include "model/reservation.hpp"
#include "model/run_history.hpp"

namespace flurm::budget {
class Ledger;
}

namespace flurm::sched {

/// What the planner looks at. Maps are keyed by JobId::v and NodeId.
struct View {
  model::Settings settings;
  PersistentMap<model::Job> pending;  // pending jobs; an array's unstarted tasks are one job
  PersistentMap<model::Job> active;   // running, suspended and completing ones
  PersistentMap<model::Node> nodes;
  std::vector<std::shared_ptr<const model::Partition>> partitions;  // in configuration order
  std::vector<std::shared_ptr<const model::Reservation>> reservations;
  std::shared_ptr<const acct::Books> books;           // null: there is no accounting
  PersistentMap<acct::Usage> assoc_usage, qos_usage;  // by id
  TimeS usage_counted;                                // priorities follow usage when it is counted, not job by job
  std::string license_deficits;                       // in use outside the cluster
  PersistentMap<model::RunHistory> run_history;       // by user id
  PersistentMap<model::UserFailures> user_failures;   // likewise
  std::vector<model::BarredUsers> barred_users;
  PersistentMap<model::Job> keeping{};  // jobs for which model::withholds_nodes() holds
  std::shared_ptr<const budget::Ledger> budgets{};  // null: there never were any
};

/// Budgets, so that a pass ends; counts, so that a pass can be repeated. Source: SchedulerParameters.
struct Limits {
  std::uint32_t starts_max = 100'000;      // about so many end a pass; the next one goes on
  std::uint32_t backfill_jobs_max = 500;   // bf_max_job_test: jobs given a reservation in time; 0: no backfill
  bool backfills_now = true;               // false: a later pass does it; what has to pass backfill waits for that
  std::uint32_t waiting_max = kInfinite32;  // of Plan::waiting; the next pass tells of the others
  /// Whether to report expected starts. Without them, backfill ends as soon as no further job can start now.
  bool report_starts = true;
  std::uint32_t powered_nodes_max = kInfinite32;  // max_powered_nodes
  bool stops_at_limits = false;  // assoc_limit_stop: nothing starts past a job in its partition that accounting's limits stop
  std::vector<std::string> closed_partitions;  // reduce_completing_frag: their jobs wait as if behind another one
  model::BackfillOptions options;
  model::HetPriority het_priority = model::HetPriority::first;
  model::BackfillPolicy policy;
  /// For trial passes: backfill ends after this job, and estimates its start even if nothing is reserved for it.
  JobId focus;
  /// For trial passes: plan with predicted run times instead of time limits.
  bool by_predictions = false;
};

/// Start this job now.
struct Placement {
  JobId job;
  std::uint32_t task = kNoVal32;  // the task to split off, for a job that stands for an array's unstarted tasks
  std::string partition;
  std::vector<model::NodeShare> shares;  // by node id
  bool whole_node = false;
  bool preferred = false;   // with the features of --prefer, not those of --constraint
  std::string reservation;  // in which it runs, if any
  bool backfilled = false;  // jobs before it wait on, and it does not delay them
  std::uint32_t time_limit = kNoVal32;  // minutes; with less than it asked for (--time-min) it delays nobody
  std::string boot_features;            // that some of its nodes have to be rebooted for
  std::string license_choice;           // Allocation::license_choice
  std::string layer_licenses;           // Allocation::layer_licenses
  std::uint32_t qos = 0;                // of a job that requests several; else 0
  bool operator==(const Placement&) const = default;
};

/// Why a job that could be considered does not start now. Only jobs for which that differs from what the view's job
/// says (reason, state_desc, start_time, sched_nodes) are named: a plan that changes nothing is empty.
struct Waiting {
  JobId job;
  model::JobReason reason = model::JobReason::none;
  SharedText desc;          // Job::state_desc for this reason, usually empty
  TimeS expected_start;     // 0: unknown; as the view's job says when not asked for (Limits::report_starts)
  SharedText sched_nodes;   // hostlist planned for it, empty when unknown
  bool operator==(const Waiting&) const = default;
};

/// This running job gives way to that waiting one, which takes its place when it has gone.
struct Preempted {
  JobId job;  // of a heterogeneous one, the first
  JobId preemptor;
  std::string partition;  // the preemptor's
  bool operator==(const Preempted&) const = default;
};

/// This running job moves to an earlier QOS of its list, whose limits now admit it.
struct Promotion {
  JobId job;
  std::uint32_t restart_count = 0;
  std::uint32_t qos = 0;
  bool operator==(const Promotion&) const = default;
};

/// How far backfill came. Tasks of an array count one by one.
struct BackfillCount {
  bool ran = false;          // some job was held back, so that there was something to do
  std::uint32_t queue = 0;   // jobs held back, in each of their partitions
  std::uint32_t looked = 0;  // of these, not started by then
  std::uint32_t tried = 0;   // searches for a place and a time
  std::uint32_t places = 0;  // found by these, for now or for later
  bool ended_early = false;  // the remaining jobs could not have changed the result
  std::uint32_t kept = 0;    // of the places, taken over from the last cycle
  bool operator==(const BackfillCount&) const = default;
};

struct Plan {
  std::vector<Placement> starts;
  std::vector<Preempted> preempted;
  std::vector<Waiting> waiting;
  BackfillCount backfill;
  std::vector<Promotion> promoted{};
};

/// One scheduling pass. Jobs are considered by partition tier, then priority, then submit order; a job that cannot
/// start holds back those behind it in its partitions unless backfill proves that they do not delay it.
Plan plan(const View& view, const Limits& limits, TimeS now);

/// Whether the limits of `partition` allow the request: checked at submission, as EnforcePartLimits says. Errors:
/// too_many_requested_cpus, invalid_node_count, invalid_time_limit, requested_nodes_not_in_partition,
/// invalid_task_memory, invalid_node_name, invalid_partition_name.
Result<void> within_limits(const View& view, const model::JobRequest& request, const model::Partition& partition);

/// Whether there are the nodes, features and licenses that the request names, and as many licenses. Errors:
/// invalid_node_name, invalid_node_count (more nodes named than wanted), invalid_feature, invalid_prefer,
/// invalid_licenses.
Result<void> knows_names(const View& view, const model::JobRequest& request);

/// Whether `request` could run in `partition` if nothing else ran, whatever its limits: checked at submission. Errors
/// are Slurm's: requested_node_config_unavailable, whose text is what Slurm tells the user (it may be empty),
/// invalid_node_count, invalid_node_name, invalid_feature, invalid_licenses, invalid_partition_name. With the time at
/// which it is asked, it has to run in the reservations that it names, if they are in force.
Result<void> can_ever_run(const View& view, const model::JobRequest& request, const model::Partition& partition,
                          TimeS now = {});

/// When and where a job would start (sbatch --test-only): the plan's answer for a job that is not in the queue.
struct Forecast {
  TimeS start;
  std::string nodes;
  std::string partition;
  std::uint32_t cpus = 0;
  std::vector<JobId> preempted;  // running jobs that would give way to it, at once
  bool is_reserved = true;       // false: later jobs may take these nodes
  bool is_predicted = false;     // planned with predicted run times, so jobs that run longer delay it
};
Result<Forecast> forecast(const View& view, const Limits& limits, const model::Job& job, TimeS now);

struct Explanation;
struct StartOffer;

/// The same with a memory: a call costs what has changed since the last view, not what there is. Answers are those of
/// the functions above. For one thread at a time; holds on to the last view's maps.
class Planner {
 public:
  Planner();
  ~Planner();
  Planner(Planner&&) noexcept;
  Planner& operator=(Planner&&) noexcept;

  Plan plan(const View& view, const Limits& limits, TimeS now);
  /// `qos_flags`: of the job's QOS, which may free it of some of the limits.
  Result<void> within_limits(const View& view, const model::JobRequest& request, const model::Partition& partition,
                             std::uint32_t qos_flags = 0);
  Result<void> knows_names(const View& view, const model::JobRequest& request);
  Result<void> can_ever_run(const View& view, const model::JobRequest& request, const model::Partition& partition,
                            TimeS now = {});
  /// How many nodes the last can_ever_run() chose; 0 if it chose none.
  std::uint32_t trial_nodes() const;
  Result<Forecast> forecast(const View& view, const Limits& limits, const model::Job& job, TimeS now);
  /// When a queued job that cannot start now will start if all jobs run as long as predicted; 0: unknown.
  TimeS likely_start(const View& view, const Limits& limits, JobId job, TimeS now);
  /// A pass, and all that is in the way of one queued job after it; for explain() of sched/types/explain.hpp.
  Explanation examine(const View& view, const Limits& limits, JobId job, TimeS now);
  /// For the cost of one pass, what would start at once (sched/types/offer.hpp): one for each of `smallest`.
  std::vector<StartOffer> offers(const View& view, const Limits& limits, const std::vector<model::Job>& smallest, TimeS now);

 private:
  struct Kept;
  std::unique_ptr<Kept> kept_;
};

}  // namespace flurm::sched
