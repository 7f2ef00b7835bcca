// wire/msg/topology.cpp — fields in wire order, with the releases that have them.
#include "wire/msg/topology.hpp"

#include "base/slurm_releases.hpp"

namespace flurm::wire {

using codec::Archive, codec::Kind, codec::since;

void fields(Archive& ar, TopoInfoRequest& m) { ar("name", m.name, since(v25_05)); }

void fields(Archive& ar, TopoInfo& m) {
  ar("level", m.level);
  ar("link_speed", m.link_speed);
  ar("name", m.name);
  ar("nodes", m.nodes);
  ar("switches", m.switches);
}

void fields(Archive& ar, TopoBlock& m) {
  ar("aggregated", m.aggregated, since(v24_11));
  ar("block_index", m.block_index);
  ar("name", m.name);
  ar("nodes", m.nodes);
  ar("size", m.size, since(v24_11));
}

void fields(Archive& ar, TopoRing& m) {
  ar("name", m.name);
  ar("nodes", m.nodes);
  ar("ring_index", m.ring_index);
  ar("size", m.size);
}

void fields(Archive& ar, TopoPlacement& m) {
  ar("x_size", m.x_size);
  ar("y_size", m.y_size);
  ar("z_size", m.z_size);
  ar("anchor_count", m.anchor_count);
}

void fields(Archive& ar, TopoTorus& m) {
  ar("name", m.name);
  ar("nodes", m.nodes);
  ar("x_size", m.x_size);
  ar("y_size", m.y_size);
  ar("z_size", m.z_size);
  ar("placements", m.placements);
}

void fields(Archive& ar, TopoInfoResponse& m) {
  namespace plugin = topology_plugin;
  if (ar.kind() == Kind::fuzz) {
    constexpr std::uint32_t kAll[] = {plugin::flat, plugin::tree, plugin::block, plugin::ring, plugin::torus3d};
    const std::size_t known = ar.version() >= v26_05 ? 5 : ar.version() >= v23_11 ? 3 : 1;
    m.plugin_id = ar.version() >= v23_11 ? kAll[ar.choose(known)] : plugin::tree;
  } else {
    ar("plugin_id", m.plugin_id, since(v23_11));
    if (ar.fills() && ar.version() < v23_11) m.plugin_id = plugin::tree;
  }
  const bool all = ar.kind() == Kind::layout;
  if (ar.version() < v23_11 || all || m.plugin_id == plugin::tree) ar("topo_array", m.topo_array);
  if (ar.version() < v23_11) return;
  if (all || m.plugin_id == plugin::block) ar("blocks", m.blocks);
  if (all || m.plugin_id == plugin::ring) ar("rings", m.rings, since(v26_05));
  if (all || m.plugin_id == plugin::torus3d) ar("toruses", m.toruses, since(v26_05));
  if (m.plugin_id < plugin::flat || m.plugin_id > plugin::ring) ar.reject("unknown topology plugin");
}

void fields(Archive& ar, TopoConfig& m) { ar("config", m.config); }

}  // namespace flurm::wire
