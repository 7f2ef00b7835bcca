// translate/effective_size.cpp — see effective_size.hpp.
#include "translate/effective_size.hpp"

#include "model/tres.hpp"
#include "translate/tres.hpp"

namespace flurm::ctld {

model::JobSize effective_size(const state::ClusterState& state, const model::Job& job) {
  using enum model::JobReason;
  static const model::Settings kNoLimits;
  if (!job.allocation &&
      (job.reason == part_node_limit || job.reason == part_config || job.reason == part_time_limit)) {
    model::JobSize size = model::job_size(*job.request, nullptr, kNoLimits, 0);
    size.pn_min_memory = job.request->pn_min_memory;
    return size;
  }
  const model::Partition* partition = partition_of(state, job);
  const std::uint64_t all = job.request->pn_min_memory == 0 ? model::memory_of_a_node(partition, state.nodes) : 0;
  return model::job_size(*job.request, partition, state.settings, all);
}

}  // namespace flurm::ctld
