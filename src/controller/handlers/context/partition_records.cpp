// handlers/context/partition_records.cpp — see partition_records.hpp.
#include "handlers/context/partition_records.hpp"

#include "translate/info.hpp"

namespace flurm::ctld {

bool PartitionRecords::hold_for(const state::ClusterState& state) const {
  bool same = records_ && partitions_ == state.partitions && books_ == state.books && settings_ == state.settings;
  PersistentMap<model::Node>::diff(nodes_, state.nodes, [&](std::uint64_t, const auto& before, const auto& after) {
    same = same && before && after && before->config == after->config && before->gres_reported == after->gres_reported;
  });
  return same;
}

PartitionRecords::Records PartitionRecords::of(const state::ClusterState& state) {
  const std::scoped_lock lock(mutex_);
  if (!hold_for(state)) {
    std::vector<wire::PartitionInfo> made;
    made.reserve(state.partitions.size());
    for (const auto& partition : state.partitions) made.push_back(partition_info(state, *partition));
    records_ = std::make_shared<const std::vector<wire::PartitionInfo>>(std::move(made));
    partitions_ = state.partitions;
    settings_ = state.settings;
    books_ = state.books;
  }
  nodes_ = state.nodes;
  return records_;
}

}  // namespace flurm::ctld
