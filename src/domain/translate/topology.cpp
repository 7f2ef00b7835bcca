// translate/topology.cpp — see topology.hpp.
#include "translate/topology.hpp"

#include <algorithm>
#include <numeric>

#include "base/hostlist.hpp"
#include "fmt/format.h"

namespace flurm::ctld {
namespace {

using model::Topology;
using model::Torus;
namespace plugin = wire::topology_plugin;

/// Blocks, and after them the groups that BlockSizes names, smaller ones first; a group has the names of its blocks.
/// Source: slurm 26.05 src/plugins/topology/block/block_record.c block_record_validate().
std::vector<wire::TopoBlock> blocks_of(const Topology& t) {
  std::vector<wire::TopoBlock> out;
  const std::size_t count = t.units.size();
  const auto add = [&](std::size_t first, std::size_t group) {
    std::vector<std::string> names, nodes;
    for (std::size_t i = first; i < std::min(first + group, count); ++i) {
      names.push_back(t.units[i].name);
      if (const auto hosts = expand_hosts(t.units[i].nodes)) nodes.insert(nodes.end(), hosts->begin(), hosts->end());
    }
    std::ranges::sort(nodes, [](const auto& a, const auto& b) { return compare_hosts(a, b) < 0; });
    out.push_back({.aggregated = group > 1,
                   .block_index = static_cast<std::uint16_t>(out.size()),
                   .name = compress_hosts(names),
                   .nodes = compress_hosts_sorted(nodes),
                   .size = static_cast<std::uint32_t>(group) * t.block_nodes});
  };
  for (std::size_t i = 0; i < count; ++i) add(i, 1);
  std::size_t smaller = 1;
  for (const std::uint32_t group : t.block_groups) {
    if (group > 1 && smaller < count)
      for (std::size_t first = 0; first < count; first += group)
        if (group <= count - first || smaller < count - first) add(first, group);
    smaller = group;
  }
  return out;
}

std::uint32_t axis(std::uint32_t size, std::uint32_t step) { return size / std::gcd(size, step); }

wire::TopoTorus torus_of(const Torus& t) {
  std::vector<std::string> nodes;
  std::ranges::copy_if(t.nodes, std::back_inserter(nodes), [](const std::string& name) { return !name.empty(); });
  std::ranges::sort(nodes, [](const auto& a, const auto& b) { return compare_hosts(a, b) < 0; });
  wire::TopoTorus out{.name = t.name,
                      .nodes = compress_hosts_sorted(nodes),
                      .x_size = t.size.x,
                      .y_size = t.size.y,
                      .z_size = t.size.z,
                      .placements = {}};
  for (const Torus::Placement& p : t.placements)
    out.placements.push_back(
        {p.size.x, p.size.y, p.size.z, axis(t.size.x, p.step.x) * axis(t.size.y, p.step.y) * axis(t.size.z, p.step.z)});
  return out;
}

std::string point(const Torus::Point& p) { return fmt::format("{{x: {}, y: {}, z: {}}}", p.x, p.y, p.z); }

/// One region for each row, so that holes can be told.
std::string regions(const Torus& t) {
  std::string out;
  for (std::size_t row = 0; row < t.nodes.size(); row += t.size.x)
    for (std::size_t x = 0; x < t.size.x;) {
      std::vector<std::string> names;
      const std::size_t first = x;
      while (x < t.size.x && !t.nodes[row + x].empty()) names.push_back(t.nodes[row + x++]);
      if (names.empty()) {
        ++x;
        continue;
      }
      const std::size_t y = row / t.size.x % t.size.y, z = row / t.size.x / t.size.y;
      out += fmt::format(
          "          - anchor: {{x: {}, y: {}, z: {}}}\n            dims: {{x: {}, y: 1, z: 1}}\n"
          "            nodes: {}\n",
          first, y, z, names.size(), compress_hosts(names));
    }
  return out;
}

std::string units(const Topology& t, std::string_view list, std::string_view each) {
  std::string out = fmt::format("    {}:\n", list);
  for (const model::TopologyUnit& unit : t.units)
    out += fmt::format("      - {}: {}\n        nodes: {}\n", each, unit.name, unit.nodes);
  return out;
}

std::string yaml_of(const Topology& t) {
  switch (t.kind) {
    case Topology::Kind::flat:
      return t.steps_by_name ? "  flat:\n    alpha_step_rank: true\n" : "  flat: true\n";
    case Topology::Kind::tree: {
      std::string out = "  tree:\n    switches:\n";
      for (const model::Switch& each : t.switches) {
        out += fmt::format("      - switch: {}\n", each.name);
        if (!each.switches.empty()) out += fmt::format("        children: {}\n", each.switches);
        if (each.switches.empty() && !each.nodes.empty()) out += fmt::format("        nodes: {}\n", each.nodes);
      }
      return out;
    }
    case Topology::Kind::block: {
      std::string out = "  block:\n    block_sizes:\n";
      for (const std::uint32_t group : t.block_groups) out += fmt::format("      - {}\n", group * t.block_nodes);
      return out + units(t, "blocks", "block");
    }
    case Topology::Kind::ring:
      return "  ring:\n" + units(t, "rings", "ring");
    case Topology::Kind::torus3d: {
      std::string out = "  torus3d:\n    toruses:\n";
      for (const Torus& torus : t.toruses) {
        out += fmt::format("      - name: {}\n        dims: {}\n", torus.name, point(torus.size));
        if (!torus.placements.empty()) out += "        placements:\n";
        for (const Torus::Placement& p : torus.placements)
          out += fmt::format("          - dims: {}\n            anchor_seed: {}\n            anchor_spacing: {}\n",
                             point(p.size), point(p.first), point(p.step));
        out += "        regions:\n" + regions(torus);
      }
      return out;
    }
  }
  return "";
}

}  // namespace

wire::TopoInfoResponse topology_response(const Topology& t) {
  wire::TopoInfoResponse out;
  switch (t.kind) {
    case Topology::Kind::flat:
      break;
    case Topology::Kind::tree:
      out.plugin_id = plugin::tree;
      for (const model::Switch& each : t.switches)
        out.topo_array.push_back({.level = each.level,
                                  .link_speed = each.link_speed,
                                  .name = each.name,
                                  .nodes = each.nodes,
                                  .switches = each.switches});
      break;
    case Topology::Kind::block:
      out.plugin_id = plugin::block;
      out.blocks = blocks_of(t);
      break;
    case Topology::Kind::ring:
      out.plugin_id = plugin::ring;
      for (const model::TopologyUnit& unit : t.units)
        out.rings.push_back({.name = unit.name,
                             .nodes = unit.nodes,
                             .ring_index = static_cast<std::uint16_t>(out.rings.size()),
                             .size = static_cast<std::uint16_t>(count_hosts(unit.nodes).value_or(0))});
      break;
    case Topology::Kind::torus3d:
      out.plugin_id = plugin::torus3d;
      for (const Torus& torus : t.toruses) out.toruses.push_back(torus_of(torus));
      break;
  }
  return out;
}

std::string topology_yaml(const std::vector<Topology>& topologies) {
  std::string out = "---\n";
  for (const Topology& t : topologies)
    out += fmt::format("- topology: {}\n  cluster_default: {}\n{}", t.name, &t == &topologies.front(), yaml_of(t));
  return out + "...\n";
}

}  // namespace flurm::ctld
