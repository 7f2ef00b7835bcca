// simulator/live_queue.hpp — the jobs of a running cluster as a workload.
#pragma once
#include "simulator/submitter.hpp"

namespace flurm::simulator {

struct LiveQueue {
  workload::Workload workload;
  std::vector<JobKey> keys;  ///< one per job
};

/// As squeue prints it: "12", "12_3", "12_[4-9]" or "12+1".
std::string shown_id(const model::Job& job);

/// Waits count from the state's time. Errors: einval, if no job is pending; not_supported, in a federation.
Result<LiveQueue> live_queue(const state::ClusterState& state);

}  // namespace flurm::simulator
