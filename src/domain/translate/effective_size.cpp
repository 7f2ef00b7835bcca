// translate/effective_size.cpp — see effective_size.hpp.
#include "translate/effective_size.hpp"

#include <algorithm>

#include "acct/limit_reason.hpp"
#include "model/job_defaults.hpp"
#include "model/tres.hpp"
#include "translate/tres.hpp"

namespace flurm::ctld {
namespace {

/// Where the job was submitted, if it has been moved since: it keeps the size that it had there.
const model::Partition* former_partition(const state::ClusterState& state, const model::Job& job) {
  const std::string& asked = job.request->partition.str();
  const model::Partition* partition = asked.empty() ? state.default_partition() : state.partition(asked);
  const bool moved = partition && partition->name != job.partition;
  return moved && (job.time_limit == kNoVal32 || job.time_limit <= partition->max_time) ? partition : nullptr;
}

bool was_considered(const model::Job& job) {
  return job.priority != 0 && job.dependencies.empty() && job.reason != model::JobReason::none &&
         job.reason != model::JobReason::begin_time;
}

bool exceeds(const model::Job& job, const model::Partition& partition) {
  const model::JobRequest& r = *job.request;
  const bool has_time = job.time_limit != kNoVal32 && !(job.limits_overridden & model::limit_override::time);
  const std::uint32_t cpus = model::count32(partition.max_cpus_per_node, partition.total_nodes);
  return (has_time && job.time_limit > partition.max_time) || r.min_nodes > partition.total_nodes ||
         std::max(r.min_nodes, r.max_nodes) > partition.max_nodes || r.min_cpus > std::min(partition.total_cpus, cpus);
}

}  // namespace

bool exceeds_partition(const model::Job& job) {
  using enum model::JobReason;
  return !job.allocation &&
         (job.reason == part_node_limit || job.reason == part_config || job.reason == part_time_limit);
}

model::JobSize effective_size(const state::ClusterState& state, const model::Job& job) {
  static const model::Settings kNoLimits;
  const model::Partition* tried = last_tried_partition(state, job);
  // Accounting records a submission before the job has a reason.
  const bool will_exceed = tried && !job.allocation && !was_considered(job) && exceeds(job, *tried);
  const model::Partition* partition = exceeds_partition(job) || will_exceed ? former_partition(state, job) : tried;
  if (!partition && !job.allocation) {
    model::JobSize size = model::job_size(*job.request, nullptr, kNoLimits, 0);
    size.pn_min_memory = job.request->pn_min_memory;
    // The trial at submission has applied DefCpuPerGPU.
    if (found_nodes(job) != 0 && !job.request->tres_per_task.empty() &&
        model::gpu_defaults(*job.request, tried, state.settings).cpus_per_gpu != 0)
      size.cpus_per_task = model::job_size(*job.request, tried, state.settings, 0).cpus_per_task;
    return size;
  }
  const std::uint64_t all = job.request->pn_min_memory == 0 ? model::memory_of_a_node(partition, state.nodes) : 0;
  model::JobSize size = model::job_size(*job.request, partition, state.settings, all);
  if (job.limits_overridden & model::limit_override::nodes && size.pn_min_cpus > job.request->pn_min_cpus)
    size.min_cpus = std::max(size.min_cpus, model::count32(size.pn_min_cpus, job.request->min_nodes));
  return size;
}

const model::Partition* last_tried_partition(const state::ClusterState& state, const model::Job& job) {
  const std::size_t comma = job.partition.rfind(',');
  if (comma == std::string::npos) return partition_of(state, job);
  if (!was_considered(job)) return partition_at_submission(state, job);
  return state.partition(std::string_view(job.partition).substr(comma + 1));
}

const model::Partition* partition_at_submission(const state::ClusterState& state, const model::Job& job) {
  const model::Partition* first = partition_of(state, job);
  const model::JobRequest& r = *job.request;
  if (!first || r.priority == 0) return first;
  const std::uint16_t enforce = state.settings.enforce_part_limits;
  const bool goes_on = std::max(r.min_nodes, r.trial_nodes) > first->total_nodes || r.min_cpus > first->total_cpus ||
                       (enforce == enforce_part_limits::all && r.batch) ||
                       (enforce == enforce_part_limits::any && exceeds(job, *first));
  return goes_on ? state.partition(std::string_view(job.partition).substr(job.partition.rfind(',') + 1)) : first;
}

bool was_scheduled(const model::Job& job) {
  return was_considered(job) && !exceeds_partition(job) && job.reason != model::JobReason::memory_limit;
}

std::uint32_t found_nodes(const model::Job& job) {
  static const std::uint32_t kNodeLimit = acct::limit_reason(acct::TresLimit::qos_max_job, acct::tres_node, "node");
  if (static_cast<std::uint32_t>(job.reason) == kNodeLimit) return 0;  // checked before nodes are sought
  const bool found =
      job.request->priority != 0 || (was_scheduled(job) && job.reason != model::JobReason::bad_constraints);
  return found ? job.request->trial_nodes : 0;
}

}  // namespace flurm::ctld
