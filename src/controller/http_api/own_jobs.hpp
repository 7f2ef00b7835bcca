// http_api/own_jobs.hpp — `flurm explain` without a job ID: all jobs of one user at a glance.
#pragma once
#include "http_api/asked.hpp"
#include "sched/types/plan.hpp"

namespace flurm::api {

/// Of the viewer, or of the user in the query. Runs passes of `planner`: not for the loop's thread.
Report own_jobs(sched::Planner& planner, const sched::Limits& limits, const Asked& asked, TimeS now);

}  // namespace flurm::api
