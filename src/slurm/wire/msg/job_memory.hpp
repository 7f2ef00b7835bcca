// wire/msg/job_memory.hpp — measuring and reducing the memory of a running job; since 26.05.
#pragma once
#include <cstdint>
#include <string>

#include "wire/msg/kill_job.hpp"

namespace flurm::wire {

/// REQUEST_JOB_MEM_USAGE.
struct JobMemUsageRequest {
  StepId step_id;
  bool operator==(const JobMemUsageRequest&) const = default;
};
void fields(codec::Archive& ar, JobMemUsageRequest& m);

/// RESPONSE_JOB_MEM_USAGE.
struct JobMemUsageResponse {
  StepId step_id;
  std::uint64_t mem_usage = 0;  ///< resident MiB; 0: unknown
  bool operator==(const JobMemUsageResponse&) const = default;
};
void fields(codec::Archive& ar, JobMemUsageResponse& m);

/// REQUEST_UPDATE_JOB_MEM.
struct UpdateJobMem {
  StepId step_id;
  std::uint64_t job_mem_per_node = 0;  ///< MiB
  bool notify_ctld = false;            ///< the result goes to the controller as JobMemUpdated, not in the response
  bool operator==(const UpdateJobMem&) const = default;
};
void fields(codec::Archive& ar, UpdateJobMem& m);

/// RESPONSE_UPDATE_JOB_MEM.
struct JobMemUpdated {
  StepId step_id;
  std::string node_name;
  std::uint64_t job_mem_per_node = 0;
  bool all_nodes = false;
  std::uint32_t return_code = 0;
  bool operator==(const JobMemUpdated&) const = default;
};
void fields(codec::Archive& ar, JobMemUpdated& m);

}  // namespace flurm::wire
