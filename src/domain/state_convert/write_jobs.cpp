// state_convert/write_jobs.cpp — our jobs as job_state and the folders beside it.
#include <sys/wait.h>

#include <algorithm>
#include "acct/claim.hpp"
#include "state/jobs/partition_list.hpp"
#include "state_convert/job_fields.hpp"
#include "state_files/plain_files.hpp"
#include "translate/info.hpp"
#include "translate/step.hpp"
#include "translate/tres.hpp"
#include "wire/plugin_data.hpp"

namespace flurm::handover {
namespace {

namespace job_flag = model::job_flag;

/// Its nodes have not heard of it. slurmctld launches a job that it finds configuring as soon as they are ready.
bool launch_is_due(const state::ClusterState& state, const model::Job& job) {
  if (!job.state.running() || job.launched || job.next_step != 0) return false;
  bool due = runs_script(job);
  state.job_effects.for_each_from(std::uint64_t{job.id.v} << 32, [&](std::uint64_t, const state::EffectPtr& effect) {
    if (effect->job != job.id) return false;
    due = due || effect->is<state::effect::LaunchPrologs>();
    return true;
  });
  return due;
}

void write_array(const model::Job& job, slurm::Job& s) {
  const model::ArrayPart& part = *job.array;
  for (const auto& [name, member] : kArrayVariables)
    s.details->env_sup.push_back(fmt::format("{}{}", name, part.*member));
  if (job.id != part.array_job) return;
  s.array = {.array_flags = part.task_requeued ? kTaskRequeued : 0,
             .max_run_tasks = part.max_running,
             .min_exit_code = part.least_status,
             .max_exit_code = part.worst_status,
             .tot_comp_tasks = part.tasks_ended};
  if (part.task != kNoVal32 || part.pending.empty()) return;
  s.array->bits = std::max(part.pending.last(), part.task_max) + 1;
  s.array->task_id_str = part.pending.hex_mask();
}

/// What sbatch has left to slurmctld since 23.02, which never starts a job where it is missing.
void write_implied_tasks(slurm::Details& d) {
  if (d.num_tasks != 0 || d.ntasks_per_node == 0) return;
  d.num_tasks = d.min_nodes * d.ntasks_per_node;
  if (d.overcommit) return;
  d.min_cpus = d.orig_min_cpus = std::max(d.min_cpus, d.num_tasks * d.cpus_per_task);
  d.pn_min_cpus = d.orig_pn_min_cpus = std::max(d.pn_min_cpus, std::uint32_t{d.ntasks_per_node} * d.cpus_per_task);
}

/// What the record has as clients are told.
void write_shown(const wire::JobInfo& info, slurm::Job& s) {
  s.array_job_id = info.array_job_id.v;
  s.array_task_id = info.array_task_id;
  s.het_job_id = info.het_job_id.v;
  s.het_job_id_set = info.het_job_id_set;
  s.het_job_offset = info.het_job_offset;
  s.job_state = info.job_state & ~job_flag::requeue;
  s.state_reason = info.state_reason;
  s.batch_flag = info.batch_flag;
  s.restart_cnt = info.restart_cnt;
  s.priority = info.priority;
  s.bit_flags = info.bitflags;
  s.billable_tres = info.billable_tres;
  s.gres_used = info.gres_total;
  s.resv_name = info.resv_name;
  s.mail_user = info.mail_user;
  s.total_nodes = info.num_nodes;
  s.tres_fmt_req_str = info.tres_req_str;
  s.tres_fmt_alloc_str = info.tres_alloc_str;
  s.details->dependency = info.dependency;
  s.details->accrue_time = info.accrue_time;
  s.details->mc = info.mc_ptr;
  if (s.job_state & job_flag::completing) s.nodes_completing = info.nodes;
}

/// What it has as accounting is told.
void write_recorded(const Writing& to, const std::shared_ptr<const model::Job>& job, slurm::Job& s) {
  const HostSet no_nodes;
  const wire::DbdJobStart told = ctld::job_start_record({.job = job}, to.record_context(no_nodes));
  s.resv_id = told.resv_id;
  s.state_reason_prev_db = told.state_reason_prev;
  s.tres_req_str = told.tres_req_str;
  s.tres_alloc_str = told.tres_alloc_str;
  s.details->env_hash = told.env_hash;
  s.details->script_hash = told.script_hash;
  s.db_flags = told.db_flags;
  if (to.protocol >= wire::v24_11) {
    s.db_index = told.db_index;
    s.db_flags |= db_flag::start_told;
  } else {
    s.db_index = old_row_number(*job);
  }
}

/// slurmctld takes the first name for the node of the script, and believes no other node that the script has ended.
std::string batch_host_first(const model::Job& job) {
  std::vector<std::string> names = expand_hosts(job.allocation->nodes).value_or(std::vector<std::string>());
  if (job.request->batch_features.empty())
    std::ranges::stable_partition(names, [&](const std::string& name) { return name == job.batch_host; });
  return compress_hosts(names);
}

void write_run(const Writing& to, const model::Job& ours, slurm::Job& s) {
  const Row row(to.state, to.places, ours.allocation->shares);
  const model::Job job = in_order_of(row, ours);
  s.job_resrcs = write_resources(to, job);
  if (job.allocation->whole_node) s.details->whole_node = s.job_resrcs->whole_node;
  s.job_resrcs->whole_node = s.details->whole_node;
  s.nodes = job.state.finished() ? job.allocation->nodes : batch_host_first(job);
  s.node_bitmap = s.job_resrcs->node_bitmap;
  s.total_nodes = s.job_resrcs->nhosts;
  s.total_cpus = s.cpu_cnt = job.allocation->total_cpus();
  s.end_time_exp = job.end_time;
  s.resv_ports = ours.allocation->resv_ports;
  s.start_protocol_ver = ctld::oldest_version(to.state, row.shares, s.start_protocol_ver);
  if (const std::string others = state::without_partition(job.other_partitions.str(), job.partition); !others.empty())
    s.partition += "," + others;
  if (!job.reservation.empty()) s.resv_name = job.reservation;
  if (!job.reservation.empty() && job.request->reservation.empty()) s.bit_flags |= record_bit::magnetic;
  s.bit_flags &= ~model::job_bit::step_manager;  // its nodes run none
  s.bit_flags |= record_bit::accrual_over | (job.state.ended() ? record_bit::tres_final : 0);
  write_gres(to, job, s);
  if (job.state.finished()) return;
  s.licenses_allocated = job.licenses();
  s.node_cnt = s.total_nodes;
  if (job.state.completing()) {
    // Where only EpilogSlurmctld is left, a node has to say once more that it is done, or the job would never be.
    if (s.nodes_completing.empty()) s.nodes_completing = job.batch_host;
    s.node_cnt = std::max(static_cast<std::uint32_t>(job.completing_nodes.size()), 1U);
  }
  s.details->prolog_running = job.state.has(job_flag::configuring) && to.state.settings.controller_prolog;
  if (launch_is_due(to.state, job)) s.job_state |= job_flag::configuring;
  write_steps(to, job, row, s);
}

slurm::Job write_job(const Writing& to, const std::shared_ptr<const model::Job>& shared) {
  const model::Job& job = *shared;
  const model::JobRequest& r = *job.request;
  slurm::Job s;
  write_request(to, r, s);
  pair_job(s, job, kOutward);
  pair_payload(s, *job.payload, kOutward);
  write_shown(ctld::job_info(to.state, job, 0, to.scale), s);
  write_recorded(to, shared, s);
  s.details->depend_list = write_dependencies(to, job.dependencies);
  if (!job.dependencies.empty()) s.bit_flags |= record_bit::dependent;
  write_federated(to, job, s);
  if (job.array) write_array(job, s);
  if (s.array && s.array->max_exit_code == 0 && state::has_failed_task(to.state, job.id))
    s.array->max_exit_code = W_EXITCODE(1, 0);
  if (to.protocol >= wire::v25_05) s.details->std_out = job.std_out_pattern();  // its nodes have no default
  if (job.state.pending() && to.protocol >= wire::v23_02) write_implied_tasks(*s.details);
  if (job.cron) s.details->cron_entry = write_cron_entry(*job.cron);
  if (job.state.suspended() && !job.waits_turn) s.priority = 0;
  if (job.time_limit_signaled) s.warn_flags |= kWarningSent;
  if (job.qos_by_operator) s.limit_set.qos = kInfinite16;
  if (job.time_limit_implied && job.time_limit != kNoVal32) s.limit_set.time = kSetBySite;
  if (job.limits_overridden & model::limit_override::time) s.limit_set.time = kInfinite16;
  for (const auto& [bit, id] : acct::kOverriddenTres)
    if (job.limits_overridden & bit && id <= s.limit_set.tres.size()) s.limit_set.tres[id - 1] = kInfinite16;
  s.details->begin_time = std::max(job.eligible_time, r.begin_time);
  s.details->features_use = job.preferred && job.allocation ? 2 : 1;
  s.select_plugin_id = wire::select_plugin_id(to.config.select_type);
  s.start_protocol_ver = r.client_version ? std::min(r.client_version, to.protocol) : to.protocol;
  if (job.allocation)
    write_run(to, job, s);
  else
    write_gres(to, job, s);
  return s;
}

void write_folder(Writing& to, const model::Job& job) {
  const std::string folder = job_folder((job.array ? job.array->array_job : job.id).v);
  if (to.out.contains(folder + "script")) return;
  // Later components have no script that runs, but slurmctld ends a job that has none.
  to.out[folder + "script"] = (job.payload->script.empty() ? "#!/bin/sh\n" : job.payload->script.str()) + '\0';
  to.out[folder + "environment"] = slurm::write_environment(job.payload->environment.strings());
}

/// Of jobs that are over. Slurm has no record for tasks that were cancelled together. And slurmctld reports each ended
/// job again when it starts, which would wipe out who cancelled it.
bool left_to_accounting(const state::ClusterState& state, const model::Job& job) {
  if (job.array) return job.array->task == kNoVal32 && job.array->array_job != job.id;
  return state.settings.accounting && !job.het && job.state.finished() && job.state.base == model::JobBase::cancelled;
}

Result<void> check_release(const Writing& to, const model::Job& job) {
  if (!job.staged_out())
    return fail(Errc::not_supported, "job {}: it has a burst buffer, which Slurm cannot take over", job.id.v);
  if (job.allocation && job.allocation->imex_channel != 0 && !job.state.finished())
    return fail(Errc::not_supported, "job {}: it has an IMEX channel, which Slurm cannot take over", job.id.v);
  if (job.state.pending() && !job.request->node_counts.empty() && to.protocol < wire::v23_02)
    return fail(Errc::not_supported, "job {}: it has a list of node counts; set NumNodes with scontrol", job.id.v);
  if (job.state.pending() && job.request->any_of_nodes && to.protocol < wire::v24_11)
    return fail(Errc::not_supported, "job {}: Slurm {} cannot choose among the nodes of --nodelist", job.id.v,
                wire::release_name(to.protocol));
  return {};
}

}  // namespace

Result<void> write_jobs(Writing& to) {
  slurm::JobFile file;
  file.next_job_id = std::max(to.state.next_job_id, to.state.settings.first_job_id);
  Result<void> fits;
  to.state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (job->staged_out() && left_to_accounting(to.state, *job)) return true;
    fits = check_release(to, *job);
    file.jobs.push_back(write_job(to, job));
    if (job->request->batch) write_folder(to, *job);
    return fits.has_value();
  });
  to.put(std::move(file));
  return fits;
}

}  // namespace flurm::handover
