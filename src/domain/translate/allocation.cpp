// translate/allocation.cpp — see allocation.hpp.
#include "translate/allocation.hpp"

#include <algorithm>
#include <bit>

#include "base/slurm_releases.hpp"
#include "model/client_rules.hpp"
#include "model/job_size.hpp"
#include "sched/steps/task_layout.hpp"
#include "translate/cred.hpp"
#include "translate/effective_size.hpp"
#include "translate/request_variables.hpp"
#include "translate/run_qos.hpp"
#include "translate/tres.hpp"
#include "wire/tres_text.hpp"

namespace flurm::ctld {

std::uint16_t usable_cpus(const model::Job& job, const model::NodeShare& share) {
  const std::uint16_t threads = job.request->threads_per_core;
  int cores = 0;
  for (const std::uint64_t word : share.cores) cores += std::popcount(word);
  const bool fewer = threads != 0 && threads != kNoVal16 && cores != 0;
  return fewer ? static_cast<std::uint16_t>(std::min<int>(share.cpus, cores * threads)) : share.cpus;
}

std::vector<std::uint16_t> usable_cpus(const model::Job& job) {
  std::vector<std::uint16_t> usable;
  for (const model::NodeShare& share : job.allocation->shares) usable.push_back(usable_cpus(job, share));
  return usable;
}

std::string cpus_per_node(const model::Job& job) { return run_lengths(usable_cpus(job)); }

std::string tasks_per_node(const state::ClusterState& state, const model::Job& job) {
  const std::uint16_t cpus_per_task = effective_size(state, job).cpus_per_task;
  const bool packed = state.settings.cr_type & cr_bit::pack_nodes;
  std::vector<std::uint32_t> slots;
  for (const std::uint16_t cpus : usable_cpus(job)) slots.push_back(std::max(cpus / cpus_per_task, 1));
  const std::uint32_t tasks = model::task_count(*job.request, slots.size());
  if (tasks == 0 || slots.empty()) return run_lengths(slots);
  const model::JobRequest& r = *job.request;
  const bool is_distributed = model::follows(r, model::ClientRule::exports_tasks_per_node);
  return run_lengths(
      sched::task_counts({.slots = std::move(slots),
                          .num_tasks = tasks,
                          .task_dist = is_distributed ? r.task_dist : model::task_dist::block,
                          .plane_size = r.plane_size,
                          .pack_nodes = packed,
                          .node_of_task = {}}));
}

std::string node_aliases(const state::ClusterState& state, const model::Job& job) {
  if (state.settings.power.cloud_dns || model::follows(*job.request, model::ClientRule::omits_node_aliases)) return {};
  std::string out;
  for (const model::NodeShare& share : job.allocation->shares) {
    const model::Node* node = state.node(share.node);
    if (!node || !node->has(model::node_flag::cloud)) continue;
    if (node->asleep()) return "TBD";
    const model::NodeConfig& config = node->config;
    out += fmt::format("{}{}:[{}]:{}", out.empty() ? "" : ",", config.name, config.address, config.hostname);
  }
  return out;
}

wire::ResourceAllocationResponse allocation_response(const state::ClusterState& state, const model::Job& job,
                                                     Errc code) {
  const model::JobRequest& r = *job.request;
  wire::ResourceAllocationResponse m;
  m.error_code = static_cast<std::uint32_t>(code);
  m.step_id.job_id = job.id;
  m.step_id.sluid = job.sluid;
  m.account = r.account;
  m.qos = run_qos(state, job);
  m.resv_name = job.reservation;
  m.partition = job.partition;
  m.batch_host = job.batch_host;
  m.uid = r.user_id;
  m.gid = r.group_id;
  m.user_name = r.user_name;
  m.group_name = r.group_name;
  m.ntasks_per_board = r.ntasks_per_board;
  m.ntasks_per_core = r.ntasks_per_core == kNoVal16 ? kInfinite16 : r.ntasks_per_core;
  m.ntasks_per_socket = r.ntasks_per_socket == kNoVal16 ? kInfinite16 : r.ntasks_per_socket;
  m.ntasks_per_tres = r.ntasks_per_tres;
  m.segment_size = r.segment_size;
  m.tres_per_node = r.tres_per_node;
  const model::JobSize size = effective_size(state, job);
  m.tres_per_task = model::with_cpus_per_task(r.tres_per_task, size.cpus_per_task);
  if (r.task_gres_with_colons) m.tres_per_task = wire::new_tres_words(m.tres_per_task, wire::TresForm::counts);
  m.start_protocol_ver = r.client_version;
  if (r.bitflags & model::job_bit::memory_set) m.pn_min_memory = size.pn_min_memory;
  if (!job.allocation || job.state.pending()) return m;
  m.node_cnt = static_cast<std::uint32_t>(job.allocation->shares.size());
  m.node_list = job.allocation->nodes;
  if (job.buffer)
    m.environment.insert(m.environment.end(), job.buffer->environment.begin(), job.buffer->environment.end());
  if (model::follows(r, model::ClientRule::exports_tasks_per_node))
    m.environment.push_back("SLURM_TASKS_PER_NODE=" + tasks_per_node(state, job));
  add_array_variables(m.environment, job);
  m.alias_list = node_aliases(state, job);
  run_length(usable_cpus(job), m.cpus_per_node, m.cpu_count_reps);
  return m;
}

wire::HetJobAllocation component_allocations(const state::ClusterState& state, const model::Job& job) {
  wire::HetJobAllocation out;
  if (!job.het) {
    out.components.push_back(allocation_response(state, job));
    return out;
  }
  for (JobId id : job.het->components)
    if (const model::Job* component = state.component(*job.het, id))
      out.components.push_back(allocation_response(state, *component));
  return out;
}

Errc waiting_code(const model::Job& job) {
  using model::JobReason;
  switch (job.reason) {
    case JobReason::held_user:
    case JobReason::held_admin:
      return Errc::job_held;
    case JobReason::node_not_avail:
      return Errc::node_not_avail;
    case JobReason::part_down:
    case JobReason::part_inactive:
      return Errc::partition_down;
    case JobReason::part_time_limit:
    case JobReason::memory_limit:
    case JobReason::part_node_limit:
    case JobReason::part_config:
      return job.request->trial_nodes != 0 ? Errc::success : Errc::requested_part_config_unavailable;
    default:
      return Errc::success;
  }
}

}  // namespace flurm::ctld
