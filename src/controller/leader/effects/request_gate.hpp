// leader/effects/request_gate.hpp — where requests to nodes wait before they are built. Loop thread only.
#pragma once
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>

#include "io/gate.hpp"
#include "model/node_share.hpp"

namespace flurm::ctld {

/// A request has a place in its user's share of the node, and then one in its user's share of the cluster. It can give
/// up the second while it is overdue. It keeps the first, so that a slow node is not sent all of one user's requests
/// before the next request of another user.
class RequestGate {
 public:
  explicit RequestGate(io::Loop& loop) : loop_(loop), cluster_(loop, {.each_user = 256, .all = 1024}) {}

  io::Task<> enter(std::uint32_t uid, model::NodeId node) {
    constexpr io::FairGate::Widths kOfNode{.each_user = 128, .all = std::numeric_limits<std::size_t>::max()};
    co_await nodes_.try_emplace(node, loop_, kOfNode).first->second.enter(uid);
    co_await cluster_.enter(uid);
  }
  /// Each enter() is followed by one call of each of these.
  void leave_cluster(std::uint32_t uid) { cluster_.leave(uid); }
  void leave_node(std::uint32_t uid, model::NodeId node) {
    const auto gate = nodes_.find(node);
    gate->second.leave(uid);
    if (gate->second.is_idle()) nodes_.erase(gate);
  }

 private:
  io::Loop& loop_;
  io::FairGate cluster_;
  std::map<model::NodeId, io::FairGate> nodes_;
};

}  // namespace flurm::ctld
