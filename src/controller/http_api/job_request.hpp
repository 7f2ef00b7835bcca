// http_api/job_request.hpp — what a job asked for, what it runs and where it writes. Any thread.
#pragma once
#include "http_api/records.hpp"

namespace flurm::api {

/// Absolute, and with the patterns replaced whose values are known. Empty unless it is a batch job.
std::string output_path(const model::Job& job, const std::string& pattern);

/// Adds `request` to the explanation of a job. A viewer without a credential gets no commands and no paths.
void add_request(Report& report, const State& state, const Viewer& viewer, const model::Job& job);

}  // namespace flurm::api
