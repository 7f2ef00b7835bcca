// wire/msg/topology.hpp — network topology.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "codec/archive.hpp"

namespace flurm::wire {

/// REQUEST_TOPO_INFO; without a body until 24.11.
struct TopoInfoRequest {
  std::string name;
  bool operator==(const TopoInfoRequest&) const = default;
};
void fields(codec::Archive& ar, TopoInfoRequest& m);

/// A switch.
struct TopoInfo {
  std::uint16_t level = 0;
  std::uint32_t link_speed = 0;
  std::string name, nodes, switches;
  bool operator==(const TopoInfo&) const = default;
};
void fields(codec::Archive& ar, TopoInfo& m);

/// A block, or a group of blocks that lie close.
struct TopoBlock {
  bool aggregated = false;
  std::uint16_t block_index = 0;
  std::string name, nodes;
  std::uint32_t size = 0;
  bool operator==(const TopoBlock&) const = default;
};
void fields(codec::Archive& ar, TopoBlock& m);

struct TopoRing {
  std::string name, nodes;
  std::uint16_t ring_index = 0, size = 0;
  bool operator==(const TopoRing&) const = default;
};
void fields(codec::Archive& ar, TopoRing& m);

struct TopoPlacement {
  std::uint16_t x_size = 0, y_size = 0, z_size = 0;
  std::uint32_t anchor_count = 0;
  bool operator==(const TopoPlacement&) const = default;
};
void fields(codec::Archive& ar, TopoPlacement& m);

struct TopoTorus {
  std::string name, nodes;
  std::uint16_t x_size = 0, y_size = 0, z_size = 0;
  std::vector<TopoPlacement> placements;
  bool operator==(const TopoTorus&) const = default;
};
void fields(codec::Archive& ar, TopoTorus& m);

/// TOPOLOGY_PLUGIN_*: whose data follows. Flat has none.
namespace topology_plugin {
inline constexpr std::uint32_t flat = 100, torus3d = 101, tree = 102, block = 103, ring = 104;
}

/// RESPONSE_TOPO_INFO. Until 23.11 there are only switches, and no plugin is named.
struct TopoInfoResponse {
  std::uint32_t plugin_id = topology_plugin::flat;
  std::vector<TopoInfo> topo_array;
  std::vector<TopoBlock> blocks;
  std::vector<TopoRing> rings;
  std::vector<TopoTorus> toruses;
  bool operator==(const TopoInfoResponse&) const = default;
};
void fields(codec::Archive& ar, TopoInfoResponse& m);

/// RESPONSE_TOPO_CONFIG (25.05+).
struct TopoConfig {
  std::string config;
  bool operator==(const TopoConfig&) const = default;
};
void fields(codec::Archive& ar, TopoConfig& m);

}  // namespace flurm::wire
