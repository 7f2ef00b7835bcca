// http_api/explanation.hpp — `flurm explain`: why a job waits (sched/types/explain.hpp), or how it used what it asked
// for.
#pragma once
#include "http_api/records.hpp"

namespace flurm::api {

/// Runs passes of `planner`: not for the loop's thread.
Report explanation(sched::Planner& planner, const State& state, const conf::Config& config,
                   const model::BackfillPolicy& policy, const Viewer& viewer, const model::Job& job, TimeS now);

}  // namespace flurm::api
