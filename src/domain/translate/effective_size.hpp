// translate/effective_size.hpp — the size of a job in its partition.
#pragma once
#include "model/job_size.hpp"
#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// model::job_size(). MaxMemPerCPU does not resize a job that waits for another limit of its partition.
model::JobSize effective_size(const state::ClusterState& state, const model::Job& job);

}  // namespace flurm::ctld
