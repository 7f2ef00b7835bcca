// state/accounting/capacity.hpp — the CPUs and GPUs that the reports count for a node.
#pragma once
#include "model/divided_devices.hpp"
#include "model/system_cpus.hpp"
#include "model/tres.hpp"
#include "state/cluster_state.hpp"

namespace flurm::state {

inline bool counts_as_capacity(const model::Node& node) {
  return !node.removed && !node.slurms && node.base != model::NodeBase::future;
}

/// For one walk over the nodes, which must outlive it. Neighbours with the same Gres= share one parse.
class CapacityReader {
 public:
  ResourceTime each_second(const model::Node& node) {
    if (!gres_ || *gres_ != node.config.gres)
      gpus_ = model::gres_count(model::parse_node_gres(node.config.gres), "gpu");
    gres_ = &node.config.gres;
    return {model::cpus_for_jobs(node.config), gpus_};
  }

 private:
  const std::string* gres_ = nullptr;
  std::uint64_t gpus_ = 0;
};

/// Calls `visit(const NodeShare&)` for each job that holds something on the node.
template <class Visit>
void for_shares_on(const ClusterState& state, const model::Node& node, Visit visit) {
  for (const auto* ids : {&node.jobs, &node.completing_jobs})
    for (const JobId id : *ids) {
      const model::Job* job = state.job(id);
      if (const auto* share = job && job->allocation ? job->allocation->share_on(node.id) : nullptr) visit(*share);
    }
}

/// A GPU counts as allocated if a job has any of its shards.
inline std::uint64_t allocated_gpus(const ClusterState& state, const model::Node& node) {
  if (node.config.gres.empty()) return 0;
  std::uint64_t whole = 0;
  std::set<std::uint32_t> divided;
  for_shares_on(state, node, [&](const model::NodeShare& share) {
    whole += model::gpu_count(share);
    divided.merge(model::divided_devices(share.gres));
  });
  return whole + divided.size();
}

}  // namespace flurm::state
