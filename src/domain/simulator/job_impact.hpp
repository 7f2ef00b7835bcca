// simulator/job_impact.hpp — the jobs that a reconfiguration affects.
#pragma once
#include "state/cluster_state.hpp"

namespace flurm::simulator {

struct AffectedJob {
  std::string id, user, effect;
};

struct JobImpact {
  std::vector<AffectedJob> running;
  std::vector<AffectedJob> blocked;    ///< pending or requeued jobs that could no longer start, even on an idle cluster
  std::vector<AffectedJob> unblocked;  ///< the reverse, with their former obstacle
};

JobImpact job_impact(const state::ClusterState& before, const state::ClusterState& after);

}  // namespace flurm::simulator
