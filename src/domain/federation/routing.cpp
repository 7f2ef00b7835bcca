// federation/routing.cpp — see routing.hpp.
#include "federation/routing.hpp"

namespace flurm::fed {

model::ClusterId Routing::choose(model::ClusterSet candidates, std::uint32_t cpus) {
  // Round-robin has no loads, so the cluster whose turn was longest ago wins.
  const auto rank = [&](model::ClusterId id) {
    const Load load = loads.contains(id) ? loads.at(id) : Load{};
    return std::pair(load.cpus == 0 ? kInfinite64 : load.demand * 1000 / load.cpus, last_choice[id]);
  };
  model::ClusterId best = 0;
  for (model::ClusterId id = 1; id <= model::kClusterIdMax; ++id)
    if (candidates & model::cluster_bit(id) && (best == 0 || rank(id) < rank(best))) best = id;
  if (best != 0) last_choice[best] = ++choices;
  if (loads.contains(best)) loads[best].demand += cpus;
  return best;
}

}  // namespace flurm::fed
