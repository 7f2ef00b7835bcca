// http_api/trial_start.hpp — whether the next scheduling pass would start a job, and what preemption has to do with it.
// Any thread but the loop's.
#pragma once
#include "http_api/records.hpp"
#include "sched/types/plan.hpp"

namespace flurm::api {

struct TrialStart {
  bool starts = false;        ///< at once, or when the jobs that it preempts have ended
  std::size_t preempted = 0;  ///< jobs
  std::size_t suspended = 0;  ///< jobs of a lower tier whose cores it shares (GANG), if it preempts none otherwise
};

/// The CPU time of one request after which no further pass looks for another way to start a job.
constexpr std::int64_t kTrialPassesCpuMs = 1000;
/// Of the calling thread.
std::int64_t thread_cpu_ms();

/// `job` is new, or replaces the pending job with its ID. Costs one pass.
TrialStart trial_start(sched::Planner& planner, const State& state, sched::Limits limits, const model::Job& job,
                       TimeS now);

/// Such as "preempts 2 jobs", "suspends 1 job" or "can be preempted"; empty if none applies to the job.
std::string preemption_note(const State& state, const model::Job& job, const TrialStart& start);

/// A command that can still be pasted into a shell.
inline std::string with_note(const std::string& command, const std::string& note) {
  return note.empty() ? command : command + "  # " + note;
}

}  // namespace flurm::api
