// handlers/context/partition_records.hpp — the partitions as clients and job_submit.lua see them, kept while they stay
// the same.
//
// Every squeue asks for them, and the names and sums of a partition's nodes take a look at each node.
#pragma once
#include <memory>
#include <mutex>
#include <vector>

#include "state/cluster_state.hpp"
#include "wire/msg/partition_info.hpp"

namespace flurm::ctld {

/// For any thread.
class PartitionRecords {
 public:
  using Records = std::shared_ptr<const std::vector<wire::PartitionInfo>>;

  /// In the order of the state's partitions. Costs what has changed of the nodes since the last call.
  Records of(const state::ClusterState& state);

 private:
  bool hold_for(const state::ClusterState& state) const;

  std::mutex mutex_;
  Records records_;
  // what they were made of
  std::vector<std::shared_ptr<const model::Partition>> partitions_;
  PersistentMap<model::Node> nodes_;
  model::Settings settings_;
  std::shared_ptr<const acct::Books> books_;
};

}  // namespace flurm::ctld
