// http_api/availability.hpp — `flurm where`: what is free in each partition, and when a job would start there.
#pragma once
#include "http_api/asked.hpp"
#include "http_api/worker.hpp"
#include "sched/types/plan.hpp"

namespace flurm::api {

/// Submits nothing, but consults the job_submit plugins as `sbatch --test-only` does. `planner` belongs to `worker`.
io::Task<http::Response> availability(ctld::Controller& controller, Worker& worker, sched::Planner& planner,
                                      const Asked& asked);

}  // namespace flurm::api
