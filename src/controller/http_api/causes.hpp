// http_api/causes.hpp — the one thing that keeps a job pending, or that made it fail. Any thread.
#pragma once
#include "http_api/records.hpp"
#include "sched/types/explain.hpp"

namespace flurm::api {

/// The index of the obstacle that is likely to last longest, in the partition that is least obstructed.
std::size_t deciding_obstacle(const std::vector<sched::Obstacle>& obstacles);

/// Replaces the jobs of a dependency by those jobs and array tasks that it waits for, or that made it fail.
void name_awaited_jobs(const State& state, const model::Job& job, sched::Obstacle& dependency);

struct Failure {
  std::string_view kind;
  std::string text;
};
/// Of a job that has ended; none if it succeeded.
std::optional<Failure> failure_of(const model::Job& job);

}  // namespace flurm::api
