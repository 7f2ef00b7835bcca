// state/shown_priority.hpp — a job's priority as squeue shows it. With priority/multifactor, Job::priority is not that.
#pragma once
#include <optional>

#include "state/priority.hpp"

namespace flurm::state {

/// Construction visits every node, so share one among the jobs of a state. The state must outlive it.
class ShownPriorities {
 public:
  explicit ShownPriorities(const ClusterState& state) : state_(state) {
    if (state.settings.multifactor) scale_ = priority_scale(state, state.now);
  }

  /// In the job's first partition.
  std::uint32_t of(const model::Job& job) const {
    const std::string_view names = job.partition;
    const model::Partition* partition = state_.partition(names.substr(0, names.find(',')));
    return partition && scale_ ? model::priority_of(&*scale_, job, *partition) : job.priority;
  }

 private:
  const ClusterState& state_;
  std::optional<model::PriorityScale> scale_;
};

}  // namespace flurm::state
