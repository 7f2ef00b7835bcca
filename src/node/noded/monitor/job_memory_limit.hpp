// noded/monitor/job_memory_limit.hpp — the memory of a job as a whole; each flurmstepd limits only its own step.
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

  /// The resident memory of the job's steps, in MiB; 0 if it is not measured. Errors: invalid_job_id.
  io::Task<Result<std::uint64_t>> used_mib(std::uint32_t job_id);

  /// Lowers the limit of a job that has an extern step here, or restores it after another node has failed to.
  /// Errors: invalid_job_id, invalid_task_memory, and as exec::set_job_memory().
  Result<void> reduce(std::uint32_t job_id, std::uint64_t mib);

 private:
  NodeJobPtr contained_job(std::uint32_t job_id) const;
  /// 0: the job has no limit, or it is unknown. `step` is one of the job's.
  io::Task<std::uint64_t> limit_mib(NodeJobPtr job, exec::StepKey step) const;
  static io::Task<void> check_job(JobMemoryLimit& self, NodeJobPtr job);

  NodeContext& node_;
  Reporter& reporter_;
  std::set<std::uint32_t> checking_;  // job IDs
};

}  // namespace flurm::noded
