// translate/effective_size.cpp — see effective_size.hpp.
#include "translate/effective_size.hpp"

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

}  // namespace

bool exceeds_partition(const model::Job& job) {
  using enum model::JobReason;
  return !job.allocation &&
         (job.reason == part_node_limit || job.reason == part_config || job.reason == part_time_limit);
}

model::JobSize effective_size(const state::ClusterState& state, const model::Job& job) {
  static const model::Settings kNoLimits;
  const model::Partition* partition = last_tried_partition(state, job);
  if (exceeds_partition(job)) partition = former_partition(state, job);
  if (!partition && !job.allocation) {
    model::JobSize size = model::job_size(*job.request, nullptr, kNoLimits, 0);
    size.pn_min_memory = job.request->pn_min_memory;
    return size;
  }
  const std::uint64_t all = job.request->pn_min_memory == 0 ? model::memory_of_a_node(partition, state.nodes) : 0;
  return model::job_size(*job.request, partition, state.settings, all);
}

const model::Partition* last_tried_partition(const state::ClusterState& state, const model::Job& job) {
  const std::size_t comma = job.partition.rfind(',');
  if (comma == std::string::npos || !was_considered(job)) return partition_of(state, job);
  return state.partition(std::string_view(job.partition).substr(comma + 1));
}

bool was_scheduled(const model::Job& job) {
  return was_considered(job) && !exceeds_partition(job) && job.reason != model::JobReason::memory_limit;
}

std::uint32_t found_nodes(const model::Job& job) {
  const bool found =
      job.request->priority != 0 || (was_scheduled(job) && job.reason != model::JobReason::bad_constraints);
  return found ? job.request->trial_nodes : 0;
}

}  // namespace flurm::ctld
