// http_api/causes.hpp — the one thing that keeps a job pending, or that made it fail. Any thread.
#pragma once
#include "http_api/records.hpp"
#include "sched/types/explain.hpp"

namespace flurm::api {

/// The index of the obstacle that is likely to last longest, in the partition that is least obstructed.
std::size_t deciding_obstacle(const std::vector<sched::Obstacle>& obstacles);

/// Adds what keeps a job pending although a scheduling pass does not know of it.
void add_other_obstacles(const State& state, const conf::Config& config, const model::Job& job, TimeS now,
                         sched::Explanation& found);

/// Replaces the jobs of a dependency by those jobs and array tasks that it waits for, or that made it fail.
void name_awaited_jobs(const State& state, const model::Job& job, sched::Obstacle& dependency);

struct Failure {
  std::string_view kind;
  std::string text;
};
/// It has ended, and neither succeeded nor was cancelled.
inline bool has_failed(const model::Job& job) {
  return job.state.ended() && job.state.base != model::JobBase::complete && job.state.base != model::JobBase::cancelled;
}
/// Empty unless the job has completed although one of its steps failed.
std::string step_failure_of(const model::Job& job);
/// By a known user who is not its owner.
bool is_cancelled_by_other(const model::Job& job);
/// Of a job that has ended; none if it succeeded. `canceller` is the name of that other user.
std::optional<Failure> failure_of(const model::Job& job, bool with_paths = false, std::string_view canceller = {});

}  // namespace flurm::api
