// sched/select/places.hpp — what blocks, rings and toruses have in common: jobs get places. Internal to the kinds of
// Topology.
#pragma once
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sched/select/topology.hpp"

namespace flurm::sched {

class Places : public Topology {
 public:
  bool choose(const Choice& choice, std::uint32_t leaves_max, Bitmap& nodes, std::vector<Offer>& offers) const override;

  bool has_units() const override { return true; }

 protected:
  /// Nodes wanted: so many out of those that are free, each place with the required ones.
  struct Search {
    const Cluster& cluster;
    const Bitmap& free;
    std::uint32_t count = 1;
    const Bitmap* required = nullptr;  // null: none
  };
  /// Takes a set of nodes out of which some are to be chosen; true when it was good.
  using Try = std::function<bool(const Bitmap&)>;
  /// Offers places, best first, until one is good.
  virtual bool search(const Search& search, const Try& attempt) const = 0;
  /// --consolidate-segments: the parts of what is free in which all segments together may be, best first.
  virtual std::vector<Bitmap> regions(const Search& segment, std::uint32_t segments, bool spread) const;

  /// Nodes that are in some unit: only those count where a job could have any of them.
  void add_members(const Cluster& cluster, const Bitmap& nodes);
  /// Nodes that a job needs for its CPUs alone, whatever is free just now.
  std::uint32_t nodes_needed(std::uint32_t min_nodes, std::uint32_t min_cpus) const {
    return std::max(min_nodes, (min_cpus + most_cpus_ - 1) / most_cpus_);
  }

 private:
  bool in_segments(const Choice& choice, std::uint32_t size, Bitmap& nodes, std::vector<Offer>& offers) const;

  Bitmap members_;
  std::uint32_t most_cpus_ = 1;  // of one of them
};

std::shared_ptr<const Topology> make_blocks(const model::Topology& described, const Cluster& cluster);
std::shared_ptr<const Topology> make_rings(const model::Topology& described, const Cluster& cluster);
std::shared_ptr<const Topology> make_toruses(const model::Topology& described, const Cluster& cluster);

/// The nodes of a hostlist that there are, in its order.
std::vector<NodeIndex> nodes_in_order(const Cluster& cluster, const std::string& hostlist);
Bitmap set_of(const Cluster& cluster, const std::vector<NodeIndex>& nodes);
/// As Parts::unit_of; empty when a node is in several.
std::vector<std::uint32_t> unit_of_each(const Cluster& cluster, const std::vector<NodeGroup>& units);

std::uint32_t highest_weight(const Cluster& cluster, const Bitmap& nodes);
std::uint32_t lowest_weight(const Cluster& cluster, const Bitmap& nodes);

}  // namespace flurm::sched
