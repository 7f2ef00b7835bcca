// model/job_defaults.hpp — DefCpuPerGPU and DefMemPerGPU, of a partition and of the cluster.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "model/job.hpp"
#include "model/partition.hpp"

namespace flurm::model {

/// 0: not set.
struct JobDefaults {
  std::uint64_t cpus_per_gpu = 0, mib_per_gpu = 0;
  bool operator==(const JobDefaults&) const = default;
};

/// "DefCpuPerGPU=4,DefMemPerGPU=100", in any case. Errors: invalid_job_defaults (another word, or no number).
Result<JobDefaults> parse_job_defaults(std::string_view text);
std::string to_text(const JobDefaults& defaults);

/// The defaults that apply to a job in `partition`, which may be null: none without GPUs, and none that its options
/// override. Source: slurm 24.11 select/cons_tres job_test.c _set_gpu_defaults().
JobDefaults gpu_defaults(const JobRequest& request, const Partition* partition, const Settings& settings);
/// The same with explicit defaults of the cluster.
JobDefaults gpu_defaults(const JobRequest& request, const Partition* partition, JobDefaults of_cluster);

/// A count in the form of JobRequest::cpus_per_tres and mem_per_tres.
std::string per_gpu_text(std::uint64_t count);

}  // namespace flurm::model
