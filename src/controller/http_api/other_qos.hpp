// http_api/other_qos.hpp — the other QOS of a job's association, and those in which the job would start now.
#pragma once
#include "http_api/trial_start.hpp"
#include "sched/types/explain.hpp"

namespace flurm::api {

/// The names of those that the job does not request, by falling priority; at most 16. Any thread.
std::vector<std::string> other_qos_of(const State& state, const model::Job& job);

struct QosRemedy {
  sched::Remedy remedy;
  std::string note;  ///< of preemption_note()
};
/// For an eligible, pending job. Each update has passed the checks of `scontrol update` except for the job_submit
/// plugins. Costs passes for up to kTrialPassesCpuMs: not for the loop's thread.
std::vector<QosRemedy> other_qos_remedies(sched::Planner& planner, const State& state, const conf::Config& config,
                                          const sched::Limits& limits, const model::Job& job, TimeS now);

}  // namespace flurm::api
