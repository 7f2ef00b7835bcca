// state/jobs/partition_list.hpp — the partitions that a job may use, in the order in which it tries those of one tier.
#pragma once
#include <string>
#include <string_view>

#include "state/cluster_state.hpp"

namespace flurm::state {

/// A comma list. For a job that has started, it is that of its next run.
std::string listed_partitions(const model::Job& job);
/// Whether the comma list has that name.
bool lists_partition(std::string_view list, std::string_view name);
/// The comma list without that name.
std::string without_partition(std::string_view list, std::string_view name);

/// Whether a job runs in the partition, or waits and lists no other one before it.
bool has_jobs(const ClusterState& state, std::string_view partition);
/// Removes the partition from the lists of all jobs that are not finished. Requires !has_jobs().
void remove_from_lists(ClusterState& state, std::string_view partition);

}  // namespace flurm::state
