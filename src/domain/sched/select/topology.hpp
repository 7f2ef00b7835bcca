// sched/select/topology.hpp — which nodes lie close enough together for a job.
//
// One interface, behind which stand the kinds that an administrator can describe (model/topology.hpp): flat, tree,
// block, ring and torus3d. Each partition has one (Cluster::topology()). The placer asks it for nodes out of those that
// could serve the job; it answers with the best choice, or with none: then the job waits, however many nodes are free
// elsewhere.
//
// What blocks, rings and toruses have in common is that they know *places*: sets of free nodes that lie together and
// are many enough. A place is tried with choose_nodes(), which looks at CPUs, weights and generic resources. So a kind
// only says which places there are, best first. A job in segments (--segment) gets a place for each of them, one after
// the other.
//
//   tree     the lowest switch above enough nodes, then as few leaves as possible (choose_switch.cpp)
//   block    the smallest group of blocks that the job could fit in, as few blocks of it as possible
//   ring     neighbours on one ring
//   torus3d  a box of a size that the administrator allows
//
// Source: slurm 26.05 src/plugins/topology/*/eval_nodes_*.c.
#pragma once
#include <memory>
#include <span>
#include <vector>

#include "base/bitmap.hpp"
#include "model/topology.hpp"
#include "sched/select/choose.hpp"

namespace flurm::sched {

/// Parts of the cluster, of which a job gets nodes in one alone.
struct Parts {
  std::span<const std::uint32_t> unit_of;  ///< by node; empty: the whole cluster is one part
  std::uint32_t units = 0;                 ///< and the number of that of nodes which are in none
  std::uint32_t units_each = 1;
  std::size_t count() const { return units / units_each + 1; }
  std::size_t of(std::size_t node) const { return unit_of.empty() ? 0 : unit_of[node] / units_each; }
};

class Topology {
 public:
  virtual ~Topology() = default;

  /// As choose_nodes(). `leaves_max`: of a tree, how many leaf switches the nodes may hang on; 0: without limit.
  virtual bool choose(const Choice& choice, std::uint32_t leaves_max, Bitmap& nodes,
                      std::vector<Offer>& offers) const = 0;
  /// choose() is choose_nodes() for such a job.
  virtual bool is_flat_for(const Demand&) const { return false; }
  /// Backfill looks for a time at which one of them has enough nodes.
  virtual Parts parts_for(const Demand&) const { return {}; }
  /// `nodes` and all that belong together with them: what --exclusive=topo takes.
  virtual Bitmap whole_units(const Bitmap& nodes) const { return nodes; }
  /// A job may wait for nodes that lie together though there are enough of them.
  virtual bool has_units() const { return false; }
  /// --switches means something here.
  virtual bool has_switches() const { return false; }
};

/// Never null.
std::shared_ptr<const Topology> make_topology(const model::Topology& described, const Cluster& cluster,
                                              const model::Settings& settings);

/// A node's unit (block, leaf switch, ring, torus) from this bit on, below it its place there.
inline constexpr unsigned kRankUnitShift = 16;
/// In which order steps take a job's nodes, whose names these are: lower ones first. Empty: as they come.
std::vector<std::uint32_t> node_ranks(const model::Topology& described, const std::vector<std::string_view>& names);

}  // namespace flurm::sched
