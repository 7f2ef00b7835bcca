// sched/select/choose_switch.cpp — nodes that lie close together: topology/tree.
#include <algorithm>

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

}  // namespace flurm::sched
