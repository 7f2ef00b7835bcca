// model/topology.hpp — how nodes lie to each other in the network, as the administrator describes it: topology.yaml, or
// topology.conf for the one kind that TopologyPlugin names. A cluster may have several; a partition names its own.
//
// Names of nodes stay as text: which of them exist changes with the configuration. sched/select/topology.hpp makes of
// it what the planner works with.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "codec/archive.hpp"

namespace flurm::model {

/// A switch of topology/tree, with all nodes that hang below it.
struct Switch {
  std::string name;
  std::uint16_t level = 0;  // 0: a leaf
  std::uint32_t link_speed = 1;
  std::string nodes, switches;  // hostlists; `switches`: those right below
  bool operator==(const Switch&) const = default;
};

/// A block, or a ring.
struct TopologyUnit {
  std::string name;
  std::string nodes;  // hostlist; of a ring in their order
  bool operator==(const TopologyUnit&) const = default;
};

/// Nodes at the points of a box whose opposite sides touch. Jobs get whole boxes out of it, of the sizes listed.
struct Torus {
  struct Point {
    std::uint16_t x = 0, y = 0, z = 0;
    std::uint32_t volume() const { return std::uint32_t{x} * y * z; }
    bool operator==(const Point&) const = default;
  };
  struct Placement {
    Point size, first, step;  // boxes begin at `first` and then every `step`
    bool operator==(const Placement&) const = default;
  };
  std::string name;
  Point size;
  std::vector<std::string> nodes;     // of each point, x first, then y; empty where there is none
  std::vector<Placement> placements;  // smallest first
  bool operator==(const Torus&) const = default;
};

struct Topology {
  enum class Kind : std::uint8_t { flat, tree, block, ring, torus3d };
  std::string name = "default";
  Kind kind = Kind::flat;
  bool steps_by_name = false;    // flat: steps take nodes by name, not in the order in which they came to the cluster
  std::vector<Switch> switches;  // tree; lowest first
  std::vector<TopologyUnit> units;          // block, ring
  std::uint32_t block_nodes = 0;            // of a block
  std::vector<std::uint32_t> block_groups;  // how many blocks jobs may have together: 1, 2, 4…
  std::vector<Torus> toruses;
  bool operator==(const Topology&) const = default;
};

void fields(codec::Archive& ar, Switch& one);
void fields(codec::Archive& ar, TopologyUnit& unit);
void fields(codec::Archive& ar, Torus::Point& point);
void fields(codec::Archive& ar, Torus::Placement& placement);
void fields(codec::Archive& ar, Torus& torus);
void fields(codec::Archive& ar, Topology& topology);

}  // namespace flurm::model
