// http_api/wait_result.hpp — what `flurm wait` reports of a job or an array. Any thread.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "http_api/job_records.hpp"

namespace flurm::api {

struct WaitResult {
  std::string state, cause;     ///< both are empty if the result is not known
  std::uint32_t exit_code = 0;  ///< as sbatch --wait exits; not 0 unless all has completed
  std::string text;
};

/// Whether the queue has the job, or the array of the named tasks, and the viewer sees it.
bool is_in_queue(const State& state, const Viewer& viewer, const JobName& name);
/// For such a job. None while it can still run.
std::optional<WaitResult> result_in_queue(const State& state, const Viewer& viewer, const JobName& name);
/// Of records that have ended.
WaitResult result_of_records(const JobName& name, const JobRecords& records);
/// Whether a record of accounting has the end of its job. After an outage, accounting may not know of a requeue yet.
bool is_final_record(const State& state, const model::Job& job);
/// For a purged job. None if the record of attempts does not prove a result. Reads the whole record.
std::optional<WaitResult> result_of_attempts(const State& state, const Viewer& viewer, const JobName& name);

}  // namespace flurm::api
