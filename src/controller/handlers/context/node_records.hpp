// handlers/context/node_records.hpp — the nodes as clients see them, each kept in its encoded form while it stays the
// same.
//
// Every sinfo asks for all nodes, and few of them have changed since the last one. A record is made of the node, the
// flags that reservations and plans give it, its reservation, the partitions, the settings and, where the node has
// GRES, what its jobs hold. Whoever lets node_info() read more has to name that here too.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "state/cluster_state.hpp"
#include "wire/msg/node_info.hpp"

namespace flurm::ctld {

/// How a client has asked.
struct NodeView {
  std::uint16_t version = 0, show_flags = 0;
  bool shows_away = true;      ///< nodes in a cloud that are switched off
  std::vector<bool> hidden{};  ///< by node ID; may be empty
};

bool is_shown(const model::Node& node, std::uint16_t show_flags);
/// A node as a request with these flags is answered, to a client of `version`. `reserved`: of shown_flags().
wire::NodeInfo shown_info(const state::ClusterState& state, const model::Node& node, std::uint16_t show_flags,
                          const std::vector<std::uint32_t>& reserved, std::uint16_t version, TimeS now);

/// For any thread, and for states in any order.
class NodeRecords {
 public:
  /// The body of RESPONSE_NODE_INFO.
  std::string list(const state::ClusterState& state, const NodeView& view, TimeS now);
  /// How many records had to be made so far.
  std::uint64_t made();

 private:
  struct Record {
    std::string bytes;
    // what it was made of
    std::shared_ptr<const model::Node> node;
    std::uint32_t flags = 0;
    std::string reservation;
    std::vector<std::shared_ptr<const model::Allocation>> allocations;
  };

  std::mutex mutex_;
  std::map<std::pair<std::uint16_t, bool>, std::vector<Record>> forms_;  // by version and show_detail, then by node
  std::uint64_t made_ = 0;
  // what all were made of
  std::vector<std::shared_ptr<const model::Partition>> partitions_;
  model::Settings settings_;
};

}  // namespace flurm::ctld
