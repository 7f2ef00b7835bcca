// http_api/availability.hpp — `flurm where`: what is free in each partition, and when a job would start there.
#pragma once
#include "http_api/asked.hpp"
#include "http_api/worker_group.hpp"

namespace flurm::api {

/// Submits nothing, but runs all checks of a submission, including the job_submit plugins.
/// Each forecast is a job of its own for `workers`.
io::Task<http::Response> availability(ctld::Controller& controller, WorkerGroup& workers, const Asked& asked);

}  // namespace flurm::api
