// model/partition.hpp — a partition, and the settings of the whole cluster that commands depend on.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "model/job.hpp"
#include "model/node.hpp"
#include "model/resource_hierarchy.hpp"
#include "model/topology.hpp"

namespace flurm::model {

namespace partition_flag {
inline constexpr std::uint32_t is_default = 0x0001, hidden = 0x0002, no_root = 0x0004, root_only = 0x0008,
                               req_resv = 0x0010, lln = 0x0020, exclusive_user = 0x0040,
                               power_down_on_idle = 0x0080,  // of 23.02; in messages only
                               exclusive_topo = 0x10000;  // of 24.05
}
namespace partition_state = flurm::partition_state;
namespace cr_bit = flurm::cr_bit;
using flurm::kShareForce;

struct Partition {
  std::string name;
  std::string nodes_text;  // as configured
  std::string nodesets;    // comma-separated; their present members belong to it too
  std::vector<NodeId> nodes;  // sorted; filled by the state from nodes_text
  std::uint32_t flags = 0;
  std::uint16_t state_up = partition_state::up;
  std::uint32_t max_time = kInfinite32, default_time = kNoVal32;  // minutes
  std::uint32_t max_nodes = kInfinite32, min_nodes = 0;
  std::uint32_t max_cpus_per_node = kInfinite32, max_cpus_per_socket = kInfinite32;
  std::uint64_t def_mem_per_cpu = 0, max_mem_per_cpu = 0;  // MiB; kMemoryPerCpu bit as in Slurm; 0 unlimited
  std::uint16_t max_share = 1;
  std::uint16_t over_time_limit = kNoVal16;
  std::uint16_t preempt_mode = kNoVal16;
  std::uint16_t priority_job_factor = 1, priority_tier = 1;
  std::uint16_t cr_type = 0;
  std::uint32_t grace_time = 0;
  std::uint16_t resume_timeout = kNoVal16, suspend_timeout = kNoVal16;
  std::uint32_t suspend_time = kNoVal32;
  std::uint32_t cpu_bind = 0;
  std::string allow_accounts, allow_groups, allow_alloc_nodes, allow_qos, qos, alternate, deny_accounts, deny_qos,
      billing_weights, job_defaults;
  std::uint32_t total_nodes = 0, total_cpus = 0;
  std::string topology;  // by name; empty: the cluster's own
  bool power_down_on_idle = false;
  bool operator==(const Partition&) const = default;
};

/// The users with pending jobs in a partition whom its AllowGroups no longer admits.
struct BarredUsers {
  std::string partition;
  std::string groups;               ///< the AllowGroups with which they were compared
  std::vector<std::uint32_t> uids;  ///< ascending
  bool operator==(const BarredUsers&) const = default;
};
void fields(codec::Archive& ar, BarredUsers& barred);

/// PriorityFlags=MAX_TRES_GRES. PriorityRule::flags has priority_flag::max_tres with it.
inline constexpr std::uint16_t kMaxTresGres = 1 << 11;

/// What priority/multifactor weighs jobs with: PriorityWeight* and the like of slurm.conf.
struct PriorityRule {
  std::uint32_t age = 0, job_size = 0, partition = 0;
  std::string tres;  // "CPU=1000,Mem=2000"
  std::uint32_t max_age_s = 604800, calc_period_s = 300;
  std::uint16_t flags = 0;  // priority_flag
  bool favor_small = false;
  std::uint32_t half_life_s = 604800;  // PriorityDecayHalfLife of what has been used; 0: it does not fade
  std::uint16_t usage_reset = 0;       // PriorityUsageResetPeriod: 0 none, 1 now, 2 daily … 6 yearly
  std::uint32_t fair_share = 0, association = 0, qos = 0;
  std::uint16_t damping = 1;  // FairShareDampeningFactor
  bool counts_whole_nodes = false;  // in the size of exclusive jobs; false in earlier formats
  bool operator==(const PriorityRule&) const = default;
};

namespace preempt_mode = flurm::preempt_mode;
/// How jobs give way to others: PreemptType, PreemptMode and the like of slurm.conf.
struct PreemptRule {
  enum class By : std::uint8_t { nothing, partition, qos };
  By by = By::nothing;
  std::uint16_t mode = preempt_mode::off;  // where neither partition nor QOS has one
  std::uint32_t exempt_s = 0;              // PreemptExemptTime: how long a job runs undisturbed; kInfinite32: not at all
  bool youngest_first = false;
  bool strict_order = false;
  std::uint16_t reorder_count = 1;
  bool send_user_signal = false;     // of a job that is to be preempted, its --signal
  std::uint16_t time_slice_s = 30;   // SchedulerTimeSlice, of jobs that take turns
  std::uint32_t min_exempt_priority = kInfinite32;  // jobs above it are never preempted
  std::uint16_t priority_flag = 0;                  // preempt_mode::priority, or 0 in formats that ignore that flag
  bool reclaims_licenses = false;                   // jobs are preempted for their licenses too
  bool enabled() const { return by != By::nothing && mode != preempt_mode::off; }
  bool gang() const { return mode & preempt_mode::gang; }
  bool operator==(const PreemptRule&) const = default;
};

/// Nodes that idleness does not switch off: SuspendExcNodes, SuspendExcParts and SuspendExcStates, as written.
struct PowerExceptions {
  std::string nodes, partitions, states;
  bool operator==(const PowerExceptions&) const = default;
};

/// Power saving. Programs, rates and intervals are the leader's business, and not here.
struct PowerRule {
  bool enabled = false;
  bool idle_on_suspend = false;     // idle_on_node_suspend
  bool requeue_on_failure = false;  // requeue_on_resume_failure: also jobs with --no-requeue
  bool cloud_dns = false;           // clients find cloud nodes by their names
  std::uint16_t suspend_timeout_s = 30;
  PowerExceptions exceptions;
  bool is_manual = false;  // instead of `enabled`: without a SuspendTime, only requests power nodes up and down
  bool operator==(const PowerRule&) const = default;
};

/// Features that nodes are rebooted to get: helpers.conf.
struct FeatureRule {
  std::vector<std::string> changeable;  // sorted
  std::vector<std::string> exclusive;   // comma lists, of each of which a job can have one
  std::vector<std::string> boot_users;  // names or numbers of those whose jobs may change them; empty: all
  std::uint32_t boot_time_s = 0;
  bool cycles_cloud_nodes = false;  // there is no RebootProgram: cloud nodes get features only when they power up
  bool enabled() const { return !changeable.empty(); }
  bool changes(std::string_view feature) const;
  bool lets_boot(const JobRequest& request) const;
  bool operator==(const FeatureRule&) const = default;
};

/// A NodeSet line: these nodes, and those with this feature.
struct NodeSet {
  std::string name, nodes, feature;
  bool operator==(const NodeSet&) const = default;
};
void fields(codec::Archive& ar, NodeSet& set);

/// Settings that `apply` and the planner need, taken from slurm.conf by the controller and put in the log.
namespace enforce_flag = flurm::enforce_flag;
/// Which jobs leave their nodes to those of their label alone.
enum class McsSelect : std::uint8_t { never, always, on_demand };  // on_demand: with --exclusive=mcs

struct Settings {
  std::string cluster_name;
  std::uint32_t slurm_user = 0;
  std::uint32_t first_job_id = 1, max_job_id = 0x03ff0000, max_job_count = 10000, max_array_size = 1001;
  std::uint32_t min_job_age_s = 300, kill_wait_s = 30, over_time_limit = 0, batch_start_timeout_s = 10;
  std::uint16_t return_to_service = 0;
  bool job_requeue = true;
  std::uint16_t kill_on_bad_exit = 0;
  std::uint16_t enforce_part_limits = 0;  // 0 no, 1 all, 2 any (slurm 22.05 PARTITION_ENFORCE_*)
  std::uint64_t def_mem_per_cpu = 0, max_mem_per_cpu = 0;
  std::uint16_t max_tasks_per_node = 512;
  std::string licenses;  // "lica:8,licb:4"
  bool allow_zero_licenses = false, fuzzy_licenses = false;  // allow_zero_lic, RemoteFuzzyMatch
  std::uint64_t def_cpu_per_gpu = 0, def_mem_per_gpu = 0;
  bool reserves_for_subaccounts = false;                     // the Accounts of a reservation include those below them
  bool select_linear = false;
  std::uint16_t cr_type = 0;  // CR_* bits of SelectTypeParameters
  bool multifactor = false;
  std::uint16_t max_batch_requeue = 5;
  bool backfill = true;
  TaskSet requeue_exit, requeue_exit_hold;  // exit codes after which a job starts over, or waits held to do so
  bool shares_span_devices = false;  // MULTIPLE_SHARING_GRES_PJ, which earlier formats cannot store the result of
  bool remote_singletons = true;            // a singleton waits for jobs on all clusters of the federation
  bool kill_invalid_dependency = false;     // for jobs that do not say themselves
  bool ignore_prefer_validation = false;    // --prefer may name what no node can be for the job
  PriorityRule priority;                    // with `multifactor`
  bool prolog_at_start = false;             // PrologFlags=Alloc: nodes are told of a job before its first step
  bool extern_step = false;                 // PrologFlags=Contain: and have a step for what comes from outside
  std::string gres_types;                   // GresTypes: the kinds of generic resources
  std::string counted_gres;                 // of AccountingStorageTRES: "gpu,gpu:tesla"
  std::uint32_t imex_channels = 0;          // of switch/nvidia_imex; 0: jobs need none
  std::uint32_t requeue_wait_s = 0;         // how long a job waits that starts over; 0: only one that failed does
  bool controller_prolog = false;           // PrologSlurmctld: a program that the leader runs before a job's launch
  bool controller_epilog = false;           // EpilogSlurmctld, at its end
  bool node_epilog = false;                 // Epilog: no job starts on a node where another is completing
  std::vector<Switch> switches;             // of the first topology: those of a tree are here, not there
  std::vector<Topology> topologies;         // since format 11; the cluster's own first. Empty: a tree of `switches`
  bool topology_optional = false;           // only jobs that ask for it (--switches) heed them
  std::uint32_t switch_wait_max_s = 300;    // how long a job waits for few switches
  McsSelect mcs_select = McsSelect::never;  // MCSParameters: whether labels set nodes apart
  std::uint32_t reboot_timeout_s = 60;      // ResumeTimeout: how long a node may take to come back
  std::uint16_t enforce = 0;                // AccountingStorageEnforce: enforce_flag
  bool track_wckey = false;                 // TrackWCKey
  bool accounting = false;                  // AccountingStorageType is slurmdbd: it is told of jobs, nodes, reservations
  bool store_script = false, store_environment = false;  // AccountingStoreFlags
  PreemptRule preempt;
  std::uint16_t step_port_min = 1, step_port_max = 0;  // MpiParams=ports=: what steps may have for themselves
  bool step_ports_by_default = false;       // MpiParams is set: steps that do not say get some
  std::uint32_t reports_max = 0;            // MaxDBDMsgs: beyond so many that wait, steps go unreported
  std::uint32_t suspend_time = kNoVal32;    // SuspendTime, s: after how much idleness nodes may be switched off
  bool logs_completions = false;            // JobCompType: a file or a script is told of each run that ends
  bool logs_starts = false;                 // JobCompParams=enable_job_start: Kafka also of each that begins
  PowerRule power;
  FeatureRule features;
  bool pack_serial_at_end = false, spec_cores_first = false, time_min_as_soft_limit = false;  // SchedulerParameters
  std::vector<NodeSet> node_sets;
  bool extra_constraints = false;
  bool dragonfly = false;          // jobs that no leaf switch can hold are spread over all
  bool ranks_by_topology = false;  // SwitchAsNodeRank or BlockAsNodeRank
  std::uint32_t digest = 0;        // of the configuration before any change with scontrol; 0: unknown
  std::vector<ResourceHierarchy> resources;  // resources.yaml
  bool records_recent_use = false;           // RequestAdvice
  bool operator==(const Settings&) const = default;
};

/// Those of the cluster, its own first; at least one.
std::vector<Topology> topologies_of(const Settings& settings);

/// The job's own time limit, or the one that the partition gives it, in minutes; kInfinite32 without limit.
inline std::uint32_t time_limit_in(const Job& job, const Partition& partition) {
  if (job.time_limit != kNoVal32) return job.time_limit;
  return partition.default_time != kNoVal32 ? partition.default_time : partition.max_time;
}

/// The job's nodes are for jobs of its label alone.
inline bool sets_nodes_apart(const JobRequest& request, McsSelect select) {
  return !request.mcs_label.empty() &&
         (select == McsSelect::always || (select == McsSelect::on_demand && request.shared == job_shared::mcs));
}

void fields(codec::Archive& ar, Partition& partition);
void fields(codec::Archive& ar, PriorityRule& rule);
void fields(codec::Archive& ar, PreemptRule& rule);
void fields(codec::Archive& ar, PowerExceptions& exceptions);
void fields(codec::Archive& ar, PowerRule& rule);
void fields(codec::Archive& ar, FeatureRule& rule);
void fields(codec::Archive& ar, Settings& settings);

}  // namespace flurm::model
