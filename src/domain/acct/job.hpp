// acct/job.hpp — what controllers reported about jobs, their steps, and nodes.
//
// A job has one record per run: a requeue or a change of size ends one and begins the next. Times in seconds, 0: not
// yet.
#pragma once
#include <cstdint>
#include <string>
#include <type_traits>

#include "acct/tres.hpp"
#include "base/types.hpp"

namespace flurm::acct {

/// Numbers of job states (slurm 22.05 slurm/slurm.h enum job_states and JOB_* flags).
enum JobStateNumber : std::uint32_t {
  job_pending = 0,
  job_running = 1,
  job_suspended = 2,
  job_complete = 3,
  job_cancelled = 4,
  job_failed = 5,
  job_timeout = 6,
  job_node_fail = 7,
  job_preempted = 8,
  job_boot_fail = 9,
  job_deadline = 10,
  job_oom = 11,
  job_base_mask = 0xff,
  job_requeue_flag = 0x400,
  job_resizing_flag = 0x2000,
  job_revoked_flag = 0x80000,
};

/// How the columns of a job are filled and told where a member of the same name does it (job_columns.def).
namespace job_column_rule {
inline constexpr unsigned
    reported = 1 << 0,    ///< from the controller's record of the job's begin (wire::DbdJobStart); a text only if it has one
    answered = 1 << 1,    ///< to clients (wire::JobRec)
    short_name = 1 << 2;  ///< of a length that indexes can bear
}

struct Job {
#define JOB_COLUMN(type, member, unset, column, slurm_column, rules) type member = unset;
#include "acct/job_columns.def"
#undef JOB_COLUMN
  bool operator==(const Job&) const = default;
};

/// Calls fn(rules, column, slurm_column, get) for each column in their order, where `rules()` is a constant and get(x) is
/// x's member of the column's name, whatever x is.
template <class Fn>
void for_each_job_column(Fn&& fn) {
  using namespace job_column_rule;
#define JOB_COLUMN(type, member, unset, column, slurm_column, rules) \
  fn(std::integral_constant<unsigned, (rules)>(), column, slurm_column, [](auto& x) -> auto& { return x.member; });
#include "acct/job_columns.def"
#undef JOB_COLUMN
}

struct Step {
  std::uint64_t db_index = 0;  ///< of its job
  std::uint32_t step_id = 0, het_comp = kNoVal32;
  std::string name, nodes, node_inx, submit_line, container, tres_alloc;
  std::uint32_t state = 0, node_count = 0, tasks = 0, task_dist = 0;
  std::uint32_t cpufreq_min = 0, cpufreq_max = 0, cpufreq_gov = 0;
  TimeS start, end;
  std::int64_t suspended = 0;  ///< as the job's
  std::int32_t exit_code = 0;
  std::uint32_t kill_uid = kInfinite32;  ///< as the job's
  std::uint64_t user_sec = 0, user_usec = 0, sys_sec = 0, sys_usec = 0, act_cpufreq = 0, consumed_energy = 0;
  /// "id=amount,…" per TRES; nodes by their index within the step.
  std::string in_ave, in_max, in_max_node, in_max_task, in_min, in_min_node, in_min_task, in_tot;
  std::string out_ave, out_max, out_max_node, out_max_task, out_min, out_min_node, out_min_task, out_tot;
  std::string cwd, std_in, std_out, std_err;
  std::uint32_t timelimit = kNoVal32;
  bool operator==(const Step&) const = default;
};

struct Suspension {
  std::uint64_t db_index = 0;
  TimeS start, end;  ///< end 0: it lasts
};

/// A node was not to be used, or (node empty) a cluster had these resources.
struct Event {
  std::string cluster, node;
  TimeS start, end;  ///< end 0: it lasts
  std::uint32_t state = 0, reason_uid = kNoVal32;
  std::string reason, cluster_nodes, tres;
  std::string extra, instance_id, instance_type;
  bool operator==(const Event&) const = default;
};

struct Reservation {
  std::string cluster, name, assocs, nodes, node_inx, tres, comment;
  std::uint32_t id = 0;
  std::uint64_t flags = 0;
  TimeS start, end;
  double unused_wall = 0;  ///< s
  TimeS forced;            ///< when it was created, if FORCE_START put its start before that
  bool deleted = false;
};

}  // namespace flurm::acct
