// translate/run_qos.hpp — the QOS that clients and scripts are told a job runs in.
#pragma once
#include <string>

#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// It is empty if accounting does not have the QOS, which is possible unless AccountingStorageEnforce has `qos`.
inline std::string run_qos(const state::ClusterState& state, const model::Job& job) {
  const bool is_unknown = state.books->qos.size() != 0 && !state.books->qos.find(job.qos);
  return is_unknown ? "" : job.request->qos.str();
}

}  // namespace flurm::ctld
