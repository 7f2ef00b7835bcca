// sched/select/topology.cpp — see topology.hpp: the kinds flat and tree, and the order of nodes for steps.
#include "sched/select/topology.hpp"

#include <algorithm>
#include <ranges>
#include <unordered_map>

#include "base/hostlist.hpp"
#include "sched/select/places.hpp"

namespace flurm::sched {
namespace {

class Flat final : public Topology {
 public:
  bool is_flat_for(const Demand&) const override { return true; }
  bool choose(const Choice& choice, std::uint32_t, Bitmap& nodes, std::vector<Offer>& offers) const override {
    return choose_nodes(choice, nodes, offers);
  }
};

class Tree final : public Topology {
 public:
  Tree(const model::Topology& described, const Cluster& cluster, const model::Settings& settings)
      : optional_(settings.topology_optional), dragonfly_(settings.dragonfly) {
    std::vector<NodeGroup> leaves;
    for (const model::Switch& each : described.switches) {
      switches_.push_back({each.level, NodeGroup(set_of(cluster, nodes_in_order(cluster, each.nodes)))});
      if (each.level == 0) leaves.push_back(switches_.back().group);
    }
    leaves_ = static_cast<std::uint32_t>(leaves.size());
    leaf_of_ = unit_of_each(cluster, leaves);
  }
  Parts parts_for(const Demand& demand) const override {
    return demand.leaf_switches_max == 1 && !is_flat_for(demand) ? Parts{leaf_of_, leaves_} : Parts{};
  }
  bool has_switches() const override { return true; }
  bool is_flat_for(const Demand& demand) const override {
    return demand.from_end || (optional_ && demand.leaf_switches_max == 0);
  }
  bool choose(const Choice& choice, std::uint32_t leaves_max, Bitmap& nodes,
              std::vector<Offer>& offers) const override {
    if (is_flat_for(*choice.demand)) return choose_nodes(choice, nodes, offers);
    if (dragonfly_) return choose_for_dragonfly(choice, leaves_max != 0, switches_, nodes, offers);
    return choose_by_switch(choice, leaves_max, switches_, nodes, offers);
  }

 private:
  std::vector<SwitchInfo> switches_;
  std::uint32_t leaves_ = 0;
  std::vector<std::uint32_t> leaf_of_;
  const bool optional_;  // only jobs that ask for few switches heed them
  const bool dragonfly_;
};

/// The number of each node's unit, from 1 on, with its place in it where that counts. 0: it is in none.
/// Each step of a job asks for them, so each unit is read once, and none after the last that is needed.
class Ranks {
 public:
  explicit Ranks(const std::vector<std::string_view>& names) : ranks_(names.size()) {
    unranked_.reserve(names.size());
    for (std::size_t i = 0; i < names.size(); ++i) unranked_.emplace(names[i], i);
  }

  /// A node stays in the first unit that has it.
  void add(std::uint32_t number, const std::vector<std::string>& members, bool ordered) {
    for (std::uint32_t place = 0; place < members.size() && !unranked_.empty(); ++place)
      if (const auto node = unranked_.extract(members[place]))
        ranks_[node.mapped()] = number << kRankUnitShift | (ordered ? place : 0);
  }
  bool complete() const { return unranked_.empty(); }
  std::vector<std::uint32_t> take() { return std::move(ranks_); }

 private:
  std::unordered_map<std::string_view, std::size_t> unranked_;
  std::vector<std::uint32_t> ranks_;
};

std::vector<std::uint32_t> ranks_in(std::ranges::range auto&& units, const std::vector<std::string_view>& names,
                                    bool ordered) {
  Ranks ranks(names);
  std::uint32_t number = 0;
  for (const auto& unit : units) {
    if (ranks.complete()) break;
    ++number;
    if (const auto members = expand_hosts(unit.nodes)) ranks.add(number, *members, ordered);
  }
  return ranks.take();
}

std::vector<std::uint32_t> ranks_in(const std::vector<model::Torus>& toruses,
                                    const std::vector<std::string_view>& names) {
  Ranks ranks(names);
  // Of two toruses that have a node the later one counts.
  for (auto number = static_cast<std::uint32_t>(toruses.size()); number > 0; --number)
    ranks.add(number, toruses[number - 1].nodes, true);
  return ranks.take();
}

std::vector<std::uint32_t> ranks_by_name(const std::vector<std::string_view>& names) {
  std::vector<std::uint32_t> order(names.size()), ranks(names.size());
  for (std::uint32_t i = 0; i < order.size(); ++i) order[i] = i;
  std::ranges::sort(order, [&](std::uint32_t a, std::uint32_t b) { return compare_hosts(names[a], names[b]) < 0; });
  for (std::uint32_t i = 0; i < order.size(); ++i) ranks[order[i]] = i;
  return ranks;
}

}  // namespace

std::shared_ptr<const Topology> make_topology(const model::Topology& described, const Cluster& cluster,
                                              const model::Settings& settings) {
  switch (described.kind) {
    case model::Topology::Kind::flat:
      break;
    case model::Topology::Kind::tree:
      return std::make_shared<const Tree>(described, cluster, settings);
    case model::Topology::Kind::block:
      return make_blocks(described, cluster);
    case model::Topology::Kind::ring:
      return make_rings(described, cluster);
    case model::Topology::Kind::torus3d:
      return make_toruses(described, cluster);
  }
  return std::make_shared<const Flat>();
}

std::vector<std::uint32_t> node_ranks(const model::Topology& described, const std::vector<std::string_view>& names) {
  switch (described.kind) {
    case model::Topology::Kind::flat:
      return described.steps_by_name ? ranks_by_name(names) : std::vector<std::uint32_t>();
    case model::Topology::Kind::tree:
      return ranks_in(described.switches | std::views::filter([](const auto& s) { return s.level == 0; }), names,
                      false);
    case model::Topology::Kind::block:
      return ranks_in(described.units, names, false);
    case model::Topology::Kind::ring:
      return ranks_in(described.units, names, true);
    case model::Topology::Kind::torus3d:
      return ranks_in(described.toruses, names);
  }
  return {};
}

}  // namespace flurm::sched
