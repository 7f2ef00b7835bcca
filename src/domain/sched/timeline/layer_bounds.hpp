// sched/timeline/layer_bounds.hpp — whether a job could ever get its hierarchical resources.
#pragma once
#include "sched/select/place.hpp"

namespace flurm::sched {

/// The shape must fit its nodes when they are idle. Errors: requested_node_config_unavailable, only if no choice of
/// nodes would stay within the counts of the layers.
Result<void> check_layer_counts(const Shape& shape, const Cluster& cluster, model::ResourceHierarchies all,
                                Placer& placer);

}  // namespace flurm::sched
