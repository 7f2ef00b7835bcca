// noded/monitor/permission_check.hpp — looks for configured paths that users can change, and programs that cannot run.
#pragma once
#include "noded/context/node_context.hpp"
#include "path_check/checker.hpp"
#include "rpc/message.hpp"

namespace flurm::noded {

/// The paths on which this node relies. Blocks.
std::vector<path_check::ConfiguredPath> configured_paths(const conf::Config& config, const std::string& conf_file,
                                                         const StepSettings& settings);

/// Loop thread only.
class PermissionCheck {
 public:
  explicit PermissionCheck(NodeContext& node);

  /// Checks the paths, and returns the reason for a drain; empty if there is none. If a file system is slow, the
  /// previous result is returned, and on_late_change is called if the new one differs.
  io::Task<std::string> run();
  std::function<void()> on_late_change = [] {};
  /// Handles wire::kUnsafeSettings.
  rpc::Reply respond(const rpc::Request& request) const;

 private:
  NodeContext& node_;
  path_check::Checker checker_;
  Condition checked_;
  int waiting_ = 0;
};

}  // namespace flurm::noded
