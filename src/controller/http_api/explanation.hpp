// http_api/explanation.hpp — `flurm explain`: why a job waits (sched/types/explain.hpp), or how it used what it asked
// for.
#pragma once
#include "http_api/array_summary.hpp"
#include "http_api/node_queries.hpp"

namespace flurm::api {

/// Of a pending job, after the summary of its `array`, if any. Runs passes of `planner`: not for the loop's thread.
Report explanation(sched::Planner& planner, const State& state, const conf::Config& config,
                   const model::BackfillPolicy& policy, const Viewer& viewer, const model::Job& job,
                   const ArraySummary* array, TimeS now);

/// What the state does not have.
struct RunDetails {
  const LiveUsage* usage = nullptr;  ///< of a running job, if the viewer may see it
  std::string canceller = {};        ///< the user's name, if is_cancelled_by_other()
  /// If the question is about the job's whole array: the text, summary and failure are then those of the array.
  const ArraySummary* array = nullptr;
  JobId replacement = {};  ///< that `flurm rerun` has submitted for a purged job; 0: none
};
/// Of a job that has started or ended.
Report run_explanation(const State& state, const Viewer& viewer, const model::Job& job, const RunDetails& details,
                       TimeS now);

}  // namespace flurm::api
