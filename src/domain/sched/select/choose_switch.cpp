// sched/select/choose_switch.cpp — nodes that lie close together: topology/tree.
#include <algorithm>
#include <ranges>
#include <tuple>

#include "sched/select/choose.hpp"

namespace flurm::sched {
namespace {

/// How many of the nodes that could serve lie below a switch.
struct Below {
  const NodeGroup* group = nullptr;
  std::uint16_t level = 0;
  std::size_t count = 0;
};

/// Those with nodes that the job names first, then those with most nodes.
std::vector<Below> leaves_of(const std::vector<Below>& all, const Bitmap* required) {
  std::vector<Below> leaves(all.begin(), std::ranges::find_if(all, &Below::level));
  std::ranges::stable_sort(leaves, std::ranges::greater(), [&](const Below& leaf) {
    return std::pair(required && leaf.group->count_in(*required) != 0, leaf.count);
  });
  return leaves;
}

/// The first of `nodes` below each leaf switch, then the second, and so on; lower weights come first.
std::vector<std::size_t> across_leaves(const Choice& choice, const std::vector<SwitchInfo>& switches,
                                       const Bitmap& nodes) {
  std::vector<std::tuple<std::uint32_t, std::size_t, std::size_t>> keys;
  for (const SwitchInfo& each : switches) {
    if (each.level != 0) continue;
    std::size_t position = 0;
    (nodes & each.group.nodes()).for_each([&](std::size_t node) {
      keys.emplace_back(choice.weights ? choice.cluster->node(static_cast<NodeIndex>(node)).weight : 0, position++,
                        node);
    });
  }
  std::ranges::sort(keys);
  const auto order = keys | std::views::elements<2>;
  return {order.begin(), order.end()};
}

bool choose_spread(const Choice& choice, const std::vector<std::size_t>& order, Bitmap& nodes,
                   std::vector<Offer>& offers) {
  Bitmap some = choice.required ? *choice.required & nodes : Bitmap(nodes.size());
  std::size_t count = some.count();
  auto next = order.begin();
  // The number of candidates grows geometrically, which bounds the attempts.
  for (std::size_t wanted = std::max(choice.min_nodes, choice.wanted_nodes); next != order.end();
       wanted += 1 + wanted / 8) {
    for (; next != order.end() && count < wanted; ++next) {
      if (some.test(*next) || offers[*next].cpus == 0) continue;
      some.set(*next);
      ++count;
    }
    if (choose_among(choice, some, nodes, offers)) return true;
  }
  return false;
}

}  // namespace

bool choose_by_switch(const Choice& choice, std::uint32_t leaves_max, const std::vector<SwitchInfo>& switches,
                      Bitmap& nodes, std::vector<Offer>& offers) {
  std::vector<Below> order, leaves;
  order.reserve(switches.size());
  for (const SwitchInfo& each : switches)
    if (const std::size_t count = each.group.count_in(nodes); count != 0) order.push_back({&each.group, each.level, count});
  std::ranges::stable_sort(order, {}, [](const Below& below) { return std::pair(below.level, below.count); });

  for (const Below& below : order) {
    if (below.count < choice.min_nodes) continue;
    const Bitmap there = nodes & below.group->nodes();
    if (below.level == 0) {
      if (choose_among(choice, there, nodes, offers)) return true;
      continue;
    }
    if (leaves.empty()) leaves = leaves_of(order, choice.required);
    Bitmap some(nodes.size());
    std::uint32_t used = 0;
    std::uint64_t cpus = 0;
    for (const Below& leaf : leaves) {
      if (leaf.group->count_in(there) != leaf.count) continue;
      if (leaves_max != 0 && used++ == leaves_max) break;
      const Bitmap more = there & leaf.group->nodes();
      some |= more;
      cpus += cpus_at_most(choice, more, offers);
      if (cpus >= choice.min_cpus && choose_among(choice, some, nodes, offers)) return true;
    }
  }
  return false;
}

bool choose_for_dragonfly(const Choice& choice, bool one_leaf, const std::vector<SwitchInfo>& switches, Bitmap& nodes,
                          std::vector<Offer>& offers) {
  if (choose_by_switch(choice, 1, switches, nodes, offers)) return true;
  if (one_leaf) return false;
  if (choice.ask) choice.ask(nodes);
  Bitmap tried(nodes.size());
  for (const SwitchInfo& top : switches | std::views::reverse) {  // the highest first
    const Bitmap below = nodes & top.group.nodes();
    if (below.subset_of(tried) || (choice.required && !choice.required->subset_of(below))) continue;
    if (choose_spread(choice, across_leaves(choice, switches, below), nodes, offers)) return true;
    tried |= below;
  }
  return false;
}

}  // namespace flurm::sched
