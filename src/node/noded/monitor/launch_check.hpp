// noded/monitor/launch_check.hpp — tries what every launch needs: descriptors, the spool, flurmstepd and a process.
//
// Nothing of a job goes into it, so a job's own paths, limits and quota cannot make it fail.
#pragma once
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "exec/fd.hpp"
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// Loop thread only. Results are the fault, or empty.
class LaunchCheck {
 public:
  explicit LaunchCheck(NodeContext& node) : node_(node) {}

  io::Task<std::string> run();
  /// Call it every few seconds: a daemon without descriptors does not even get the launches that would fail. It keeps
  /// some in reserve, and releases them when it returns a fault, so that the fault can be reported.
  std::string watch_descriptors();

  /// The number of clients that are connected to the daemon.
  std::function<std::size_t()> count_connections = [] { return std::size_t{0}; };

 private:
  std::string check_descriptors();
  io::Task<std::string> check_step_daemon();

  NodeContext& node_;
  std::vector<exec::Fd> reserve_;
  bool was_short_ = false;
};

}  // namespace flurm::noded
