// sched/pass/limit_fit.cpp — see limit_fit.hpp.
#include "sched/pass/limit_fit.hpp"

#include <algorithm>

namespace flurm::sched {
namespace {

/// Those that the job names come first, and then those that give it most.
std::vector<NodeIndex> most_needed_first(const Shape& shape, const Holding& holding) {
  std::vector<const Share*> shares;
  shares.reserve(holding.shares.size());
  for (const Share& share : holding.shares) shares.push_back(&share);
  std::ranges::stable_sort(shares, std::greater(), [&](const Share* share) {
    return std::pair(shape.required.test(share->node), share->cpus);
  });
  std::vector<NodeIndex> nodes(shares.size());
  std::ranges::transform(shares, nodes.begin(), &Share::node);
  return nodes;
}

/// It is equal for nodes on which a job counts the same against its limits.
std::string hardware_of(const NodeInfo& node) {
  std::string text = fmt::format("{} {} {}", node.cpus, node.cpus_per_core, node.memory_mib);
  for (const model::GresPool& pool : node.gres) {
    text += fmt::format(" {}={}", pool.name, pool.count);
    for (const model::GresType& type : pool.types) text += ":" + type.name;
  }
  return text;
}

}  // namespace

void prefer_nodes(const Shape& shape, const Bitmap& nodes, const FitsOn& fits, Holding& holding) {
  std::vector<NodeIndex> others = most_needed_first(shape, holding);
  std::erase_if(others, [&](NodeIndex node) { return nodes.test(node); });
  const std::size_t least = std::min<std::size_t>(holding.shares.size(), shape.demand.wanted_nodes);
  for (std::size_t fewest = 0, enough = nodes.none() ? 0 : others.size(); fewest < enough;) {
    const std::size_t kept = (fewest + enough) / 2;
    Bitmap some = nodes;
    for (std::size_t i = 0; i < kept; ++i) some.set(others[i]);
    Holding trial;
    if (fits(some, trial) && trial.shares.size() >= least) {
      holding = std::move(trial);
      enough = kept;
    } else {
      fewest = kept + 1;
    }
  }
}

Bitmap LimitFit::counted(const acct::NodeLimit& limit) const {
  Bitmap nodes(in_.cluster.size());
  for (const model::NodeId id : limit.counted)
    if (const NodeIndex node = in_.cluster.index_of(id); node != kNoNode) nodes.set(node);
  return nodes;
}

/// Groups are usually nested, so the nodes of the smallest one are the best. Source of the preference: slurm 26.05
/// src/slurmctld/node_scheduler.c _find_grp_node_bitmap().
void LimitFit::spare(const model::Job& job, const Shape& shape, const FitsOn& fits, Holding& holding) const {
  std::vector<acct::NodeLimit> limits = accounting_.node_limits(job, shape.partition);
  std::ranges::stable_sort(limits, std::greater(), [](const acct::NodeLimit& each) { return each.counted.size(); });
  for (const acct::NodeLimit& limit : limits) prefer_nodes(shape, counted(limit), fits, holding);
}

Bitmap LimitFit::within(const std::vector<acct::NodeLimit>& limits, const std::vector<NodeIndex>& others) const {
  Bitmap allowed = in_.inventory.usable();
  for (const acct::NodeLimit& limit : limits) {
    Bitmap nodes = counted(limit);
    std::uint64_t room = limit.room;
    for (auto next = others.begin(); next != others.end() && room != 0; ++next) {
      if (nodes.test(*next) || !allowed.test(*next)) continue;
      nodes.set(*next);
      --room;
    }
    allowed &= nodes;
  }
  return allowed;
}

std::vector<NodeIndex> LimitFit::emptiest_first(const Shape& shape) const {
  std::vector<NodeIndex> nodes;
  shape.nodes.for_each([&](std::size_t node) { nodes.push_back(static_cast<NodeIndex>(node)); });
  std::ranges::stable_sort(nodes, {}, [&](NodeIndex node) {
    return std::tuple(!shape.required.test(node), usage_.at(node).jobs, -int{in_.cluster.node(node).cpus});
  });
  return nodes;
}

const std::vector<Bitmap>& LimitFit::kinds_of(std::size_t partition) {
  constexpr std::size_t kKindsMax = 16;
  const auto [at, is_new] = kinds_.try_emplace(partition);
  std::vector<Bitmap>& kinds = at->second;
  if (!is_new) return kinds;
  std::map<std::string, std::vector<NodeIndex>> by_hardware;
  in_.partition_nodes(partition).for_each([&](std::size_t i) {
    by_hardware[hardware_of(in_.cluster.node(static_cast<NodeIndex>(i)))].push_back(static_cast<NodeIndex>(i));
  });
  if (by_hardware.size() < 2) return kinds;
  std::vector<std::vector<NodeIndex>> lists;
  lists.reserve(by_hardware.size());
  for (auto& [hardware, nodes] : by_hardware) lists.push_back(std::move(nodes));
  std::ranges::stable_sort(lists, std::greater(), &std::vector<NodeIndex>::size);
  lists.resize(std::min(lists.size(), kKindsMax));
  std::ranges::stable_sort(lists, {}, [&](const auto& nodes) { return in_.cluster.node(nodes.front()).weight; });
  for (const std::vector<NodeIndex>& nodes : lists) {
    Bitmap& kind = kinds.emplace_back(in_.cluster.size());
    for (const NodeIndex node : nodes) kind.set(node);
  }
  return kinds;
}

const std::optional<Holding>& LimitFit::when_idle(const Shape& shape, const Bitmap& kind) {
  const auto [at, is_new] = when_idle_.try_emplace({&shape, &kind});
  if (is_new) at->second = placer_.place_when_idle(shape, shape.nodes & kind);
  return at->second;
}

bool LimitFit::obey(const model::Job& job, const Shape& shape, const FitsOn& fits, Holding& holding) {
  if (is_within(job, shape, holding)) return true;
  const auto moves_to = [&](const Bitmap& nodes) {
    const auto stays = [&](const Share& share) { return nodes.test(share.node); };
    Holding trial;
    if (std::ranges::all_of(holding.shares, stays) || !fits(nodes, trial) || !is_within(job, shape, trial))
      return false;
    holding = std::move(trial);
    return true;
  };
  if (const auto limits = accounting_.node_limits(job, shape.partition); !limits.empty()) {
    const Bitmap with_own = within(limits, most_needed_first(shape, holding));
    if (moves_to(with_own)) return true;
    const bool has_room = std::ranges::any_of(limits, [](const acct::NodeLimit& each) { return each.room != 0; });
    const bool breaks_them =
        std::ranges::any_of(holding.shares, [&](const Share& share) { return !with_own.test(share.node); });
    if (has_room && breaks_them && moves_to(within(limits, emptiest_first(shape)))) return true;
  }
  const std::vector<Bitmap>& kinds = kinds_of(shape.partition);
  return !kinds.empty() && accounting_.unplaced(job, shape.partition) == model::JobReason::none &&
         std::ranges::any_of(kinds, [&](const Bitmap& kind) {
           // `fits` may be a search for preemption, which costs far more than this test.
           const std::optional<Holding>& sample = when_idle(shape, kind);
           return sample && is_within(job, shape, *sample) && moves_to(kind);
         });
}

}  // namespace flurm::sched
