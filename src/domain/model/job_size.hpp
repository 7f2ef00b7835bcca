// model/job_size.hpp — the task, CPU and memory figures that follow from a job's request and its partition.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "model/job.hpp"
#include "model/partition.hpp"

namespace flurm::model {

/// --ntasks-per-node without --ntasks: the job has that many tasks on however many nodes it gets.
/// JobRequest::num_tasks is then the count for the minimum number of nodes, or unset.
bool tasks_follow_nodes(const JobRequest& request);

/// A node with fewer tasks than --ntasks-per-node gets fewer CPUs.
bool gets_partial_nodes(const JobRequest& request);

/// The job's tasks on an allocation of `nodes` nodes; 0 if the request does not say.
std::uint32_t task_count(const JobRequest& request, std::size_t nodes);

/// The counts of --nodes=2,4 in ascending order; empty for a plain count or range.
inline constexpr std::uint32_t kListedNodeCountMax = 16384;  // as in Slurm
std::vector<std::uint32_t> listed_node_counts(const JobRequest& request);

/// --distribution=arbitrary: each mention in the node list is a task, and gets its CPUs on that node.
bool lists_nodes_of_tasks(const JobRequest& request);

/// Products that saturate below NO_VAL, so that an oversized request is rejected and does not wrap around.
std::uint16_t count16(std::uint64_t a, std::uint64_t b);
std::uint32_t count32(std::uint64_t a, std::uint64_t b);

/// The members of JobRequest that MaxMemPerCPU changes. None is NO_VAL.
struct JobSize {
  std::uint16_t cpus_per_task = 1, pn_min_cpus = 1;
  std::uint32_t min_cpus = 1;
  std::uint64_t pn_min_memory = 0;  ///< MiB; kMemoryPerCpu may be set, and alone means no memory (DefMemPerCPU=0)
};

/// The job gets the default memory of the partition that runs it, not the value that was stored at submission.
bool memory_follows_partition(const JobRequest& request);

/// A job that exceeds MaxMemPerCPU gets more CPUs. The stored request is not changed, because the limit depends on the
/// partition (which may be null). `node_memory_mib`: what --mem=0 stands for there.
/// Source: slurm 22.05, 24.11 src/slurmctld/job_mgr.c _valid_pn_min_mem().
JobSize job_size(const JobRequest& request, const Partition* partition, const Settings& settings,
                 std::uint64_t node_memory_mib);

/// A --tres-per-task list with `cpus` as the count of its "cpu" entry, if it has one. srun exits if that entry and
/// --cpus-per-task disagree.
std::string with_cpus_per_task(std::string_view tres_per_task, std::uint16_t cpus);

}  // namespace flurm::model
