// sched/select/places.cpp — see places.hpp.
#include "sched/select/places.hpp"

#include <algorithm>
#include <utility>

#include "base/hostlist.hpp"

namespace flurm::sched {
namespace {

std::uint32_t part_of(std::uint32_t all, std::uint32_t parts) {
  return all == kNoVal32 ? all : (all + parts - 1) / parts;
}

/// What one of so many segments asks for.
Demand part_of(Demand demand, std::uint32_t parts) {
  demand.tasks = part_of(demand.tasks, parts);
  demand.max_cpus = part_of(demand.max_cpus, parts);
  for (model::GresRequest& wish : demand.gres) wish.per_job = (wish.per_job + parts - 1) / parts;
  return demand;
}

}  // namespace

bool Places::choose(const Choice& asked, std::uint32_t, Bitmap& nodes, std::vector<Offer>& offers) const {
  if (!members_.intersects(nodes)) return choose_nodes(asked, nodes, offers);
  const Bitmap free = nodes & members_;
  if (asked.required && !asked.required->subset_of(free)) return false;
  std::uint32_t segment = asked.demand->segment;
  if (segment > asked.min_nodes) segment = 0;
  if (segment != 0 && asked.min_nodes % segment != 0) return false;
  if (segment != 0 && segment != asked.min_nodes) return in_segments(asked, segment, nodes, offers);

  Choice choice = asked;
  choice.min_nodes = choice.wanted_nodes = nodes_needed(asked.min_nodes, asked.min_cpus);
  if (choice.min_nodes > choice.max_nodes) return false;
  const bool required = choice.required && choice.required->any();
  return search({*choice.cluster, free, choice.min_nodes, required ? choice.required : nullptr},
                [&](const Bitmap& place) { return choose_among(choice, place, nodes, offers); });
}

/// One place after the other; each is the best that is left. Nodes that are named have to be as many as the job wants.
bool Places::in_segments(const Choice& asked, std::uint32_t size, Bitmap& nodes, std::vector<Offer>& offers) const {
  const std::uint32_t segments = asked.min_nodes / size;
  const bool spread = asked.demand->spread_segments;
  const Demand part = part_of(*asked.demand, segments);
  const Choice choice{.demand = &part,
                      .cluster = asked.cluster,
                      .required = nullptr,
                      .min_nodes = size,
                      .max_nodes = size,
                      .wanted_nodes = size,
                      .min_cpus = part_of(asked.min_cpus, segments),
                      .weights = asked.weights,
                      .ask = {}};
  Bitmap free = nodes & members_;
  if (asked.required && asked.required->any()) {
    if (asked.required->count() < asked.min_nodes) return false;
    free &= *asked.required;
  }
  std::vector<Bitmap> regions{free};
  if (asked.demand->consolidate_segments)
    regions = this->regions({*asked.cluster, free, size, nullptr}, segments, spread);
  if (asked.ask) asked.ask(free);
  for (Bitmap& left : regions) {  // which have no node in common
    Bitmap taken(nodes.size());
    std::uint32_t found = 0;
    const auto attempt = [&](const Bitmap& place) {
      Bitmap chosen;
      if (!choose_among(choice, place, chosen, offers)) return false;
      taken |= chosen;
      left.and_not(spread ? whole_units(chosen) : chosen);
      return true;
    };
    while (found < segments && left.count() >= size && search({*asked.cluster, Bitmap(left), size, nullptr}, attempt))
      ++found;
    if (found < segments) continue;
    nodes = std::move(taken);
    return true;
  }
  return false;
}

std::vector<Bitmap> Places::regions(const Search& segment, std::uint32_t, bool) const { return {segment.free}; }

void Places::add_members(const Cluster& cluster, const Bitmap& nodes) {
  if (members_.size() == 0) members_ = Bitmap(nodes.size());
  members_ |= nodes;
  nodes.for_each([&](std::size_t i) {
    most_cpus_ = std::max<std::uint32_t>(most_cpus_, cluster.node(static_cast<NodeIndex>(i)).cpus);
  });
}

std::vector<NodeIndex> nodes_in_order(const Cluster& cluster, const std::string& hostlist) {
  std::vector<NodeIndex> out;
  const auto names = expand_hosts(hostlist);
  if (!names) return out;
  for (const std::string& name : *names)
    if (const NodeIndex index = cluster.index_of(name); index != kNoNode) out.push_back(index);
  return out;
}

Bitmap set_of(const Cluster& cluster, const std::vector<NodeIndex>& nodes) {
  Bitmap out(cluster.size());
  for (const NodeIndex node : nodes) out.set(node);
  return out;
}

std::vector<std::uint32_t> unit_of_each(const Cluster& cluster, const std::vector<NodeGroup>& units) {
  const auto none = static_cast<std::uint32_t>(units.size());
  std::vector<std::uint32_t> out(cluster.size(), none);
  bool overlap = false;
  for (std::uint32_t unit = 0; unit < none; ++unit)
    units[unit].nodes().for_each([&](std::size_t i) { overlap |= std::exchange(out[i], unit) != none; });
  return overlap ? std::vector<std::uint32_t>() : out;
}

std::uint32_t highest_weight(const Cluster& cluster, const Bitmap& nodes) {
  std::uint32_t weight = 0;
  nodes.for_each([&](std::size_t i) { weight = std::max(weight, cluster.node(static_cast<NodeIndex>(i)).weight); });
  return weight;
}

std::uint32_t lowest_weight(const Cluster& cluster, const Bitmap& nodes) {
  std::uint32_t weight = kInfinite32;
  nodes.for_each([&](std::size_t i) { weight = std::min(weight, cluster.node(static_cast<NodeIndex>(i)).weight); });
  return weight;
}

}  // namespace flurm::sched
