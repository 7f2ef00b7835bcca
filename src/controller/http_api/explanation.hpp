// http_api/explanation.hpp — `flurm explain`: why a job waits (sched/types/explain.hpp), or how it used what it asked
// for.
#pragma once
#include "http_api/node_queries.hpp"

namespace flurm::api {

/// Runs passes of `planner`: not for the loop's thread.
Report explanation(sched::Planner& planner, const State& state, const conf::Config& config,
                   const model::BackfillPolicy& policy, const Viewer& viewer, const model::Job& job, TimeS now);
/// Of a job that has started or ended. `usage` is that of a running job, if the viewer may see it.
Report run_explanation(const State& state, const Viewer& viewer, const model::Job& job, const LiveUsage* usage,
                       TimeS now);

}  // namespace flurm::api
