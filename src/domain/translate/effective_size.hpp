// translate/effective_size.hpp — the size of a job in its partition.
#pragma once
#include "model/job_size.hpp"
#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// model::job_size(). MaxMemPerCPU does not resize a job that waits for another limit of its partition.
model::JobSize effective_size(const state::ClusterState& state, const model::Job& job);

/// Slurm shows a job that could start in none of its partitions as in the last one that it tried.
const model::Partition* last_tried_partition(const state::ClusterState& state, const model::Job& job);

/// Of a pending job's partitions, the one at which the trial at its submission ended. May be null.
const model::Partition* partition_at_submission(const state::ClusterState& state, const model::Job& job);

/// Whether the job waits, or last waited, because it exceeds the size or time that its partition allows.
bool exceeds_partition(const model::Job& job);

/// Whether the scheduler has looked for nodes for a job that did not start.
bool was_scheduled(const model::Job& job);

/// JobRequest::trial_nodes, unless the job was submitted with a hold and no nodes have been found for it since.
std::uint32_t found_nodes(const model::Job& job);

}  // namespace flurm::ctld
