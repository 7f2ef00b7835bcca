// wire/msg/process_job.hpp — `scontrol pidinfo`: to which job a process of a node belongs.
#pragma once
#include <cstdint>

#include "wire/step_id.hpp"

namespace flurm::wire {

/// REQUEST_JOB_ID.
struct ProcessJobRequest {
  std::uint32_t job_pid = 0;
  bool operator==(const ProcessJobRequest&) const = default;
};
inline void fields(codec::Archive& ar, ProcessJobRequest& m) { ar("job_pid", m.job_pid); }

/// RESPONSE_JOB_ID.
struct ProcessJobResponse {
  StepId step_id;
  std::uint32_t return_code = 0;
  bool operator==(const ProcessJobResponse&) const = default;
};
inline void fields(codec::Archive& ar, ProcessJobResponse& m) {
  job_or_step_id(ar, m.step_id);
  ar("return_code", m.return_code);
}

}  // namespace flurm::wire
