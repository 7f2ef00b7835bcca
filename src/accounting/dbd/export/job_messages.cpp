// dbd/export/job_messages.cpp — see job_messages.hpp.
#include "dbd/export/job_messages.hpp"

#include <set>
#include "base/sharing_words.hpp"

namespace flurm::dbd {
namespace {

std::uint8_t sharing_number(std::string_view word, std::string_view (*word_of)(std::size_t)) {
  constexpr std::uint8_t kValues = 5;
  for (std::uint8_t value = 0; value < kValues; ++value)
    if (word_of(value) == word) return value;
  return 0;
}

wire::StepId exported_step_id(const acct::Job& job, const acct::Step& step) {
  return {.job_id = JobId{job.job_id}, .step_id = step.step_id, .step_het_comp = step.het_comp};
}

wire::JobAcctInfo measured_usage(const acct::Step& step) {
  wire::JobAcctInfo usage{.user_cpu_sec = step.user_sec,
                          .user_cpu_usec = static_cast<std::uint32_t>(step.user_usec),
                          .sys_cpu_sec = step.sys_sec,
                          .sys_cpu_usec = static_cast<std::uint32_t>(step.sys_usec),
                          .act_cpufreq = static_cast<std::uint32_t>(step.act_cpufreq),
                          .consumed_energy = step.consumed_energy};
  const std::pair<acct::TresCounts, std::vector<std::uint64_t>*> columns[] = {
      {acct::parse_tres(step.in_max), &usage.tres_usage_in_max},
      {acct::parse_tres(step.in_max_node), &usage.tres_usage_in_max_nodeid},
      {acct::parse_tres(step.in_max_task), &usage.tres_usage_in_max_taskid},
      {acct::parse_tres(step.in_min), &usage.tres_usage_in_min},
      {acct::parse_tres(step.in_min_node), &usage.tres_usage_in_min_nodeid},
      {acct::parse_tres(step.in_min_task), &usage.tres_usage_in_min_taskid},
      {acct::parse_tres(step.in_tot), &usage.tres_usage_in_tot},
      {acct::parse_tres(step.out_max), &usage.tres_usage_out_max},
      {acct::parse_tres(step.out_max_node), &usage.tres_usage_out_max_nodeid},
      {acct::parse_tres(step.out_max_task), &usage.tres_usage_out_max_taskid},
      {acct::parse_tres(step.out_min), &usage.tres_usage_out_min},
      {acct::parse_tres(step.out_min_node), &usage.tres_usage_out_min_nodeid},
      {acct::parse_tres(step.out_min_task), &usage.tres_usage_out_min_taskid},
      {acct::parse_tres(step.out_tot), &usage.tres_usage_out_tot},
  };
  std::set<std::uint32_t> ids;
  for (const auto& [counts, amounts] : columns)
    for (const auto& [id, count] : counts) ids.insert(id);
  usage.tres_ids.assign(ids.begin(), ids.end());
  for (const auto& [counts, amounts] : columns)
    for (const std::uint32_t id : ids) amounts->push_back(counts.contains(id) ? counts.at(id) : kInfinite64);
  return usage;
}

}  // namespace

wire::DbdJobStart start_message(const acct::Job& job) {
  wire::DbdJobStart m{.array_max_tasks = job.array_max_tasks,
                      .array_task_id = job.array_task_id,
                      .array_task_str = job.array_task_str,
                      .array_task_pending = job.array_task_pending,
                      .db_flags = job.flags,
                      .db_index = job.db_index,
                      .eligible_time = job.eligible,
                      .exclusive = sharing_number(job.exclusive, exclusive_word),
                      .gid = job.gid,
                      .job_id = job.job_id,
                      .job_state = job.start ? acct::job_running : acct::job_pending,
                      .name = job.name,
                      .nodes = job.nodes,
                      .het_job_id = job.het_job_id,
                      .het_job_offset = job.het_job_offset,
                      .oversubscribe = sharing_number(job.oversubscribe, oversubscribe_word),
                      .priority = job.priority,
                      .req_cpus = job.req_cpus,
                      .restart_cnt = static_cast<std::uint16_t>(job.restart_count),
                      .start_time = job.start,
                      .submit_time = job.submit,
                      .tres_alloc_str = job.tres_alloc,
                      .tres_req_str = job.tres_req,
                      .uid = job.uid};
  acct::for_each_job_column([&](auto rules, const char*, const char*, auto member) {
    if constexpr (rules() & acct::job_column_rule::reported) member(m) = member(job);
  });
  if (job.original_sluid != 0) m.sluid = job.original_sluid;
  if (m.array_task_str.empty()) m.array_max_tasks = 0;
  m.gres_used.clear();  // slurmdbd ignores it
  return m;
}

wire::DbdJobComplete end_message(const acct::Job& job) {
  return {.admin_comment = job.admin_comment,
          .assoc_id = job.assoc_id,
          .comment = job.derived_es,
          .db_index = job.db_index,
          .derived_ec = job.derived_ec,
          .end_time = job.end,
          .exit_code = static_cast<std::uint32_t>(job.exit_code),
          .extra = job.extra,
          .failed_node = job.failed_node,
          .job_id = job.job_id,
          .job_state = job.state,
          .nodes = job.nodes,
          .req_uid = job.kill_uid,
          .start_time = job.start,
          .submit_time = job.submit,
          .system_comment = job.system_comment,
          .tres_alloc_str = job.tres_alloc};
}

wire::DbdJobSuspend suspend_message(const acct::Job& job, acct::JobStateNumber state, TimeS time) {
  return {.assoc_id = job.assoc_id,
          .db_index = job.db_index,
          .job_id = job.job_id,
          .job_state = state,
          .submit_time = job.submit,
          .suspend_time = time};
}

wire::DbdStepStart start_message(const acct::Job& job, const acct::Step& step) {
  return {.assoc_id = job.assoc_id,
          .db_index = job.db_index,
          .container = step.container,
          .name = step.name,
          .nodes = step.nodes,
          .node_inx = step.node_inx,
          .node_cnt = step.node_count,
          .start_time = step.start,
          .job_submit_time = job.submit,
          .req_cpufreq_min = step.cpufreq_min,
          .req_cpufreq_max = step.cpufreq_max,
          .req_cpufreq_gov = step.cpufreq_gov,
          .step_id = exported_step_id(job, step),
          .cwd = step.cwd,
          .state = step.state == acct::job_pending ? acct::job_pending : acct::job_running,
          .std_err = step.std_err,
          .std_in = step.std_in,
          .std_out = step.std_out,
          .submit_line = step.submit_line,
          .task_dist = step.task_dist,
          .time_limit = step.timelimit,
          .total_tasks = step.tasks,
          .tres_alloc_str = step.tres_alloc};
}

wire::DbdStepComplete end_message(const acct::Job& job, const acct::Step& step) {
  return {.assoc_id = job.assoc_id,
          .db_index = job.db_index,
          .end_time = step.end,
          .exit_code = static_cast<std::uint32_t>(step.exit_code),
          .jobacct = measured_usage(step),
          .job_submit_time = job.submit,
          .req_uid = step.kill_uid,
          .start_time = step.start,
          .state = static_cast<std::uint16_t>(step.state),
          .step_id = exported_step_id(job, step),
          .total_tasks = step.tasks};
}

}  // namespace flurm::dbd
