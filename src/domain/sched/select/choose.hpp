// sched/select/choose.hpp — which of the nodes that could serve a job it gets.
#pragma once
#include <functional>
#include <vector>

#include "base/bitmap.hpp"
#include "sched/select/cluster.hpp"
#include "sched/select/offer.hpp"
#include "sched/types/demand.hpp"
#include "sched/types/node_group.hpp"

namespace flurm::sched {

struct Choice {
  const Demand* demand = nullptr;
  const Cluster* cluster = nullptr;
  const Bitmap* required = nullptr;  // null: none
  std::uint32_t min_nodes = 1, max_nodes = 1, wanted_nodes = 1;
  std::uint32_t min_cpus = 1;
  bool weights = true;  // runs of nodes end where the weight changes
  /// The offers of these nodes are about to be read. Empty: all are there already.
  std::function<void(const Bitmap&)> ask = {};
  /// Recomputes a node's offer for what the nodes before it have left. Empty: offers do not depend on that.
  std::function<void(std::size_t, const Progress&)> revise = {};
  bool retries = true;  // without the nodes that offer least
};

inline bool takes_first_fit(const Demand& d) {
  return d.follows(ClientRule::one_node_takes_first_fit) && d.unit != Unit::node && d.wanted_nodes == 1 &&
         (d.max_nodes == 1 || (d.tasks != 0 && d.tasks <= std::max<std::uint32_t>(d.tasks_per_node, 1)));
}

/// Picks nodes out of `nodes`, which goes out as the ones chosen. offers[i].cpus of a chosen node goes out as the
/// CPUs counted on there. False when they do not suffice; `nodes` is then of no meaning.
///
/// As Slurm does: runs of consecutive nodes of equal weight, lowest weight first, the tightest run that suffices; or
/// the least loaded nodes; or as many nodes as may be (--spread-job). When that fails, again without the nodes that
/// offer least. Source: slurm 22.05 select/cons_tres job_test.c _eval_nodes(), choose_nodes().
bool choose_nodes(const Choice& choice, Bitmap& nodes, std::vector<Offer>& offers);
/// The same out of `some`. When that fails, `nodes` and `offers` stay as they were.
bool choose_among(const Choice& choice, const Bitmap& some, Bitmap& nodes, std::vector<Offer>& offers);
/// No choice among them counts on more.
std::uint64_t cpus_at_most(const Choice& choice, const Bitmap& some, const std::vector<Offer>& offers);

/// A switch of topology/tree.
struct SwitchInfo {
  std::uint16_t level = 0;
  NodeGroup group;
};

/// The same below one switch: the lowest that suffices, of equal ones the one with the fewest free nodes, and there the
/// nodes of as few leaf switches as possible, `leaves_max` at most (0: without limit).
/// Source of the idea: slurm 22.05 select/cons_tres job_test.c _eval_nodes_topo().
bool choose_by_switch(const Choice& choice, std::uint32_t leaves_max, const std::vector<SwitchInfo>& switches,
                      Bitmap& nodes, std::vector<Offer>& offers);
/// TopologyParam=Dragonfly: one leaf switch if one suffices. Otherwise, unless `one_leaf`, nodes from all leaves of a
/// network in turn.
bool choose_for_dragonfly(const Choice& choice, bool one_leaf, const std::vector<SwitchInfo>& switches, Bitmap& nodes,
                          std::vector<Offer>& offers);

}  // namespace flurm::sched
