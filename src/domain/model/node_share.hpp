// model/node_share.hpp — what one node gives to a job.
#pragma once
#include <cstdint>
#include <vector>

#include "model/gres.hpp"

namespace flurm::model {

/// A new node gets the lowest number that is free. That of a removed node is free once nothing refers to it.
using NodeId = std::uint32_t;

struct NodeShare {
  NodeId node = 0;
  std::uint16_t cpus = 0;  ///< as the job's CPU count sees them
  std::uint64_t memory_mib = 0;
  std::vector<std::uint64_t> cores;  ///< a bit mask over the node's cores, lowest first
  std::vector<GresShare> gres;       ///< by kind, then type
  bool operator==(const NodeShare&) const = default;
};

std::uint64_t gpu_count(const NodeShare& share);

void fields(codec::Archive& ar, NodeShare& share);

}  // namespace flurm::model
