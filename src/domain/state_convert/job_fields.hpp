// state_convert/job_fields.hpp — what both directions know of a job's record. Internal to the room.
#pragma once
#include "state_convert/records.hpp"
#include "wire/tres_text.hpp"

namespace flurm::handover {

/// Of Job::bit_flags, beside model::job_bit (slurm 26.05 slurm/slurm.h).
namespace record_bit {
inline constexpr std::uint64_t has_folder = 1U << 2, tres_final = 1U << 11, accrual_over = 1U << 18,
                               default_account = 1U << 25, default_partition = 1U << 26, default_qos = 1U << 27,
                               default_wckey = 1U << 28, dependent = 1U << 29, magnetic = 1U << 30,
                               step_manager = std::uint64_t{1} << 41, implied_max_nodes = std::uint64_t{1} << 47;
}
/// Of Job::db_flags.
namespace db_flag {
inline constexpr std::uint32_t at_submission = 2, by_backfill = 8, start_told = 16;
}
/// Of Job::job_state until 24.05: the accounting daemon is to be told again.
inline constexpr std::uint32_t kUpdateAccounting = 1U << 9;
/// Of Job::job_state: a federated job is being terminated for a requeue.
inline constexpr std::uint32_t kRequeueFederated = 1U << 20;
/// Of Job::warn_flags.
inline constexpr std::uint16_t kWarningSent = 1U << 15;
/// Of ArrayTasks::array_flags.
inline constexpr std::uint32_t kTaskRequeued = 1;
/// Numbers of records from here on are SLUIDs; those below were counted up by a database.
inline constexpr std::uint64_t kFirstSluid = std::uint64_t{1} << 52;

/// Of the job's row in accounting, for releases before 24.11. With 0, slurmdbd finds the row by the job's number and
/// time of submission.
inline std::uint64_t old_row_number(const model::Job& job) { return job.db_index < kFirstSluid ? job.db_index : 0; }

/// Slurm keeps the extent of an array nowhere but among the variables for its tasks.
inline constexpr std::pair<std::string_view, std::uint32_t model::ArrayPart::*> kArrayVariables[] = {
    {"SLURM_ARRAY_TASK_COUNT=", &model::ArrayPart::task_count},
    {"SLURM_ARRAY_TASK_MIN=", &model::ArrayPart::task_min},
    {"SLURM_ARRAY_TASK_MAX=", &model::ArrayPart::task_max},
    {"SLURM_ARRAY_TASK_STEP=", &model::ArrayPart::task_step}};

inline bool runs_script(const model::Job& job) { return job.request->batch && (!job.het || job.het->offset == 0); }

void pair_job(auto& s, auto& job, auto pair) {
  pair(s.job_id, job.id.v);
  pair(s.sluid, job.sluid);
  pair(s.state_desc, job.state_desc);
  pair(s.priority, job.priority);
  pair(s.time_limit, job.time_limit);
  pair(s.partition, job.partition);
  pair(s.details->submit_time, job.submit_time);
  pair(s.details->begin_time, job.eligible_time);
  pair(s.details->accrue_time, job.accrue_time);
  pair(s.start_time, job.start_time);
  pair(s.end_time, job.end_time);
  pair(s.suspend_time, job.suspend_time);
  pair(s.resize_time, job.resize_time);
  pair(s.last_sched_eval, job.last_sched_eval);
  pair(s.preempt_time, job.preempt_time);
  pair(s.tot_sus_time.v, job.suspended_s);
  pair(s.pre_sus_time.v, job.ran_before_suspend_s);
  pair(s.exit_code, job.exit_code);
  pair(s.derived_ec, job.derived_exit_code);
  pair(s.batch_host, job.batch_host);
  pair(s.failed_node, job.failed_node);
  pair(s.next_step_id, job.next_step);
  pair(s.assoc_id, job.assoc);
  pair(s.qos_id, job.qos);
  pair(s.details->requeue, job.requeue_allowed);
  pair(s.direct_set_prio, job.direct_set_priority);
  pair(s.epilog_failed, job.epilog_failed);
}

void pair_payload(auto& s, auto& payload, auto pair) {
  pair(s.details->argv, payload.argv);
  pair(s.spank_job_env, payload.spank_environment);
  pair(s.details->x11_magic_cookie, payload.x11_cookie);
  pair(s.details->x11_target, payload.x11_target);
  pair(s.details->x11_target_port, payload.x11_target_port);
}

/// The texts about generic resources of a job or a step, either side's, in the words that `reword` gives.
void copy_tres_texts(const auto& from, auto& to, auto reword) {
  using enum wire::TresForm;
  to.cpus_per_tres = reword(from.cpus_per_tres, counts);
  to.mem_per_tres = reword(from.mem_per_tres, counts);
  to.tres_bind = reword(from.tres_bind, binding);
  to.tres_freq = from.tres_freq;
  to.tres_per_node = reword(from.tres_per_node, counts);
  to.tres_per_socket = reword(from.tres_per_socket, counts);
  to.tres_per_task = reword(from.tres_per_task, per_task);
  if constexpr (requires { from.tres_per_job; })
    to.tres_per_job = reword(from.tres_per_job, counts);
  else
    to.tres_per_step = reword(from.tres_per_step, counts);
}

inline auto tres_words_of(std::uint16_t protocol) {
  return protocol >= wire::v23_11 ? wire::new_tres_words : wire::old_tres_words;
}

}  // namespace flurm::handover
