// http_api/explanation.hpp — `flurm explain`: why a job waits (sched/types/explain.hpp), or how it used what it asked
// for.
#pragma once
#include "http_api/node_queries.hpp"

namespace flurm::api {

/// Runs passes of `planner`: not for the loop's thread.
Report explanation(sched::Planner& planner, const State& state, const conf::Config& config,
                   const model::BackfillPolicy& policy, const Viewer& viewer, const model::Job& job, TimeS now);

/// What the state does not have.
struct RunDetails {
  const LiveUsage* usage = nullptr;  ///< of a running job, if the viewer may see it
  std::string canceller = {};        ///< the user's name, if is_cancelled_by_other()
};
/// Of a job that has started or ended.
Report run_explanation(const State& state, const Viewer& viewer, const model::Job& job, const RunDetails& details,
                       TimeS now);

}  // namespace flurm::api
