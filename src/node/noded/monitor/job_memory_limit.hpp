// noded/monitor/job_memory_limit.hpp — OverMemoryKill for a job as a whole; each flurmstepd limits only its own step.
// Source: slurm 26.05 src/slurmd/slurmd/job_mem_limit.c.
#pragma once
#include <set>

#include "noded/context/node_context.hpp"
#include "noded/reporting/reporter.hpp"

namespace flurm::noded {

class JobMemoryLimit {
 public:
  JobMemoryLimit(NodeContext& node, Reporter& reporter) : node_(node), reporter_(reporter) {}

  /// Cancels each job whose steps together use more memory than it has on this node. Returns at once. As in Slurm, it
  /// is called for pings and health checks.
  void enforce();

 private:
  static io::Task<void> check_job(JobMemoryLimit& self, NodeJobPtr job, std::uint64_t limit_bytes);

  NodeContext& node_;
  Reporter& reporter_;
  std::set<std::uint32_t> checking_;  // job IDs
};

}  // namespace flurm::noded
