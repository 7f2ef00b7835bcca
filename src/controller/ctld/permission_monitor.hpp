// ctld/permission_monitor.hpp — lists settings with unsafe permissions as health problems: those of this controller
// and, while it leads, those of the nodes and the accounting daemon. None of this is in the replicated state.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/health.hpp"
#include "ctld/core.hpp"
#include "io/gate.hpp"
#include "path_check/checker.hpp"

namespace flurm::ctld {

/// Loop thread only; lives as long as the loop runs.
class PermissionMonitor {
 public:
  /// Call after Core::open().
  explicit PermissionMonitor(Core& core);

 private:
  struct NodeReport {
    std::vector<std::string> keys;
    TimeS daemon_start, last_response;  ///< as the state had them when the node was asked
    TimeS asked_at, retry_at;
    bool is_being_asked = false;
  };

  void tick();
  void check_own_paths();
  bool is_due(const model::Node& node, const NodeReport& report) const;
  void ask_nodes();
  io::Task<> ask_node(model::NodeId id);
  io::Task<> ask_accounting();
  void publish();

  Core& core_;
  path_check::Checker own_;
  std::shared_ptr<const conf::Config> checked_config_;
  TimeS reconfigured_at_;
  std::map<model::NodeId, NodeReport> nodes_;
  io::Gate node_gate_;
  std::vector<std::string> accounting_keys_;
  TimeS accounting_asked_at_;
  bool is_asking_accounting_ = false;
  std::vector<std::string> node_problems_;
  bool nodes_changed_ = false;
  std::map<std::string, health::Condition> published_;  ///< by text
  io::Timer timer_;
};

}  // namespace flurm::ctld
