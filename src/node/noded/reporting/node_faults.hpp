// noded/reporting/node_faults.hpp — decides whether a failed launch is this node's fault, and drains the node if so.
#pragma once
#include <cstdint>
#include <string>

#include "exec/step_state.hpp"
#include "noded/context/node_context.hpp"
#include "noded/monitor/clock_check.hpp"
#include "noded/monitor/launch_check.hpp"
#include "noded/monitor/shared_check.hpp"
#include "noded/reporting/readiness.hpp"

namespace flurm::noded {

/// A fault is the reason with which the node is to be drained; empty if there is none. Loop thread only.
class NodeFaults {
 public:
  explicit NodeFaults(NodeContext& node);

  Readiness& readiness() { return readiness_; }
  /// Returns the fault of the site's files and programs. readiness() calls it.
  std::function<io::Task<std::string>()> check_configuration;

  /// After a launch has failed in this daemon.
  io::Task<std::string> diagnose();
  /// After a step daemon has reported the end of its step.
  io::Task<std::string> diagnose(exec::StepEnd end);
  /// Costs nothing if a credential that was made at `made_at` is as young as it should be.
  io::Task<std::string> diagnose_clock(TimeS made_at);
  /// For a launch on a persistent connection, which works without munged and with any clock, while the job's srun
  /// would not. Returns the code with which a new connection would be rejected, or success.
  io::Task<Errc> check_authentication(TimeS made_at);
  /// See LaunchCheck::watch_descriptors(). Drains the node.
  void watch_descriptors(std::function<std::size_t()> count_connections);

  /// Returns when a controller has recorded it.
  io::Task<void> drain(std::string reason);
  /// Logs the fault and drains the node. One that the launch check has found is left to readiness().
  io::Task<void> take_out(std::string fault);

 private:
  io::Task<std::string> check_readiness();
  bool is_plausible(TimeS made_at) const;

  NodeContext& node_;
  LaunchCheck launch_check_;
  SharedCheck<std::string> launching_;
  SharedCheck<ClockVerdict> clocks_;
  SharedCheck<bool> munged_;
  Readiness readiness_;
};

}  // namespace flurm::noded
