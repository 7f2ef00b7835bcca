// noded/monitor/launch_check.hpp — tries what every launch needs: descriptors, the spool, cgroups and flurmstepd.
//
// Nothing of a job goes into it, so a job's own paths, limits and quota cannot make it fail.
#pragma once
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "exec/fd.hpp"
#include "exec/spawn.hpp"
#include "model/passing_fault.hpp"
#include "noded/context/node_context.hpp"

namespace flurm::noded {

using model::kResumesItself;

/// The reason with which a node is drained.
inline std::string launch_fault(const std::string& cause) { return "Cannot launch jobs: " + cause; }
inline std::string passing_fault(const std::string& cause) { return launch_fault(cause).append(kResumesItself); }

/// Runs the self-test of a step daemon, and blocks meanwhile. Errors: io.
Result<void> try_step_daemon(const std::string& program);

/// Loop thread only. Results are empty if there is no fault.
class LaunchCheck {
 public:
  explicit LaunchCheck(NodeContext& node) : node_(node) {}

  /// Returns the reason for a drain.
  io::Task<std::string> run();
  /// Call it every few seconds: a daemon without descriptors does not even get the launches that would fail. It keeps
  /// some in reserve, and releases them when it returns a fault, so that the fault can be reported.
  std::string watch_descriptors();

  /// The number of clients that are connected to the daemon.
  std::function<std::size_t()> count_connections = [] { return std::size_t{0}; };

 private:
  std::string check_descriptors();
  io::Task<std::string> check_step_daemon(exec::SpawnSpec spec);

  NodeContext& node_;
  std::vector<exec::Fd> reserve_;
  bool was_short_ = false;
};

}  // namespace flurm::noded
