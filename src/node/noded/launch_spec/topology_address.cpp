// noded/launch_spec/topology_address.cpp — see topology_address.hpp.
#include "noded/launch_spec/topology_address.hpp"

#include <algorithm>
#include "base/hostlist.hpp"
#include "model/node_topology.hpp"

namespace flurm::noded {
namespace {

std::optional<std::size_t> position_among(const std::vector<std::string>& names, const std::string& node) {
  const auto found = std::ranges::find(names, node);
  return found == names.end() ? std::nullopt : std::optional<std::size_t>(found - names.begin());
}

std::optional<std::size_t> position_in_hostlist(const std::string& hostlist, const std::string& node) {
  return position_among(expand_hosts(hostlist).value_or(std::vector<std::string>{}), node);
}

TopologyAddress address_in_tree(const std::vector<model::Switch>& switches, const std::string& node) {
  std::map<std::uint16_t, std::vector<std::string>, std::greater<>> levels;
  for (const model::Switch& each : switches) {
    std::vector<std::string>& names = levels[each.level];
    if (position_in_hostlist(each.nodes, node)) names.push_back(each.name);
  }
  TopologyAddress address;
  for (const auto& [level, names] : levels) {
    address.path += compress_hosts(names) + ".";
    address.pattern += "switch.";
  }
  return address;
}

TopologyAddress address_in(const model::Topology& topology, const std::string& node) {
  for (const model::TopologyUnit& unit : topology.units) {
    const auto at = position_in_hostlist(unit.nodes, node);
    if (at && topology.kind == model::Topology::Kind::block) return {unit.name + ".", "block."};
    if (at) return {fmt::format("{}:{}.", unit.name, *at), "ring:position."};
  }
  for (const model::Torus& torus : topology.toruses)
    if (const auto at = position_among(torus.nodes, node))
      return {fmt::format("{}:{}:{}:{}.", torus.name, *at % torus.size.x, *at / torus.size.x % torus.size.y,
                          *at / torus.size.x / torus.size.y),
              "torus:x:y:z."};
  return address_in_tree(topology.switches, node);
}

}  // namespace

TopologyAddress topology_address(const std::vector<model::Topology>& topologies, const std::string& node,
                                 const std::string& place) {
  model::Settings settings;
  settings.topologies = topologies;
  settings.switches = topologies.front().switches;
  if (!place.empty()) std::ignore = model::move_nodes(settings, {{place, {node}}});
  return address_in(model::topologies_of(settings).front(), node);
}

}  // namespace flurm::noded
