// noded/monitor/permission_check.hpp — looks for configured paths that users can change, and tells the controller.
#pragma once
#include "noded/context/node_context.hpp"
#include "path_check/checker.hpp"
#include "rpc/message.hpp"

namespace flurm::noded {

/// Loop thread only.
class PermissionCheck {
 public:
  explicit PermissionCheck(NodeContext& node) : node_(node), checker_(node.loop) {}

  /// Call whenever the configuration has been read.
  void start();
  /// Handles wire::kUnsafeSettings.
  rpc::Reply respond(const rpc::Request& request) const;

 private:
  NodeContext& node_;
  path_check::Checker checker_;
};

}  // namespace flurm::noded
