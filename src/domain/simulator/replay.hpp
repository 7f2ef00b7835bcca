// simulator/replay.hpp — runs the controller's state machine and scheduler in virtual time.
#pragma once
#include <functional>

#include "simulator/outcome.hpp"
#include "simulator/scenario.hpp"
#include "simulator/submitter.hpp"

namespace flurm::simulator {

/// All are optional.
struct Observer {
  /// After each event, with the number of jobs that have ended or were rejected.
  std::function<void(std::size_t)> on_progress;
  /// For each eligible job that does not start when it is submitted, with its index. Of an array, only the first task.
  std::function<void(std::size_t, JobId, const state::ClusterState&)> on_waiting;
  /// After each event, when nothing more can start.
  std::function<void(const state::ClusterState&)> on_state;
};

/// `state` must be detached. The first jobs are already in it, under the keys `present`; the others are submitted at
/// their time. It ends when all have ended, or none has for over a year.
Outcome replay(state::ClusterState state, const Scenario& scenario, std::span<const workload::Job> jobs,
               std::span<const JobKey> present = {}, const Observer& observer = {});

}  // namespace flurm::simulator
