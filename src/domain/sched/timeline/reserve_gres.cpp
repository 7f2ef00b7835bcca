// sched/timeline/reserve_gres.cpp — see reserve_gres.hpp.
#include "sched/timeline/reserve_gres.hpp"

#include <algorithm>

namespace flurm::sched {
namespace {

/// Adds up to `wanted.count` free devices to `out` and `taken`, and their cores to `near`. Returns how many.
std::uint64_t reserve_devices(const NodeInfo& node, const model::GresCount& wanted,
                              std::vector<model::GresShare>& taken, model::ReservedNode& out, std::vector<Word>& near) {
  const auto pool = std::ranges::find(node.gres, wanted.name, &model::GresPool::name);
  if (pool == node.gres.end()) return 0;
  std::uint64_t found = 0;
  for (const model::GresGroup& group : pool->groups) {
    if (!wanted.type.empty() && group.type != wanted.type) continue;
    for (std::uint32_t device = group.first; device < group.first + group.devices && found < wanted.count; ++device) {
      model::GresShare one{.name = pool->name, .type = group.type, .count = 1, .device_count = pool->devices};
      model::set_device(one.devices, device);
      if (!node.is_in_service(*pool, device) || model::ReservedNode{.gres = {one}}.has_device_of(taken)) continue;
      taken.push_back(one);
      out.gres.push_back(std::move(one));
      for (std::size_t w = 0; w < std::min(near.size(), group.cores.size()); ++w) near[w] |= group.cores[w];
      ++found;
    }
  }
  return found;
}

/// Up to `wanted` of the free cores, those of `near` first.
std::vector<Word> reserve_cores(ConstCores free, const std::vector<Word>& near, std::uint64_t wanted) {
  std::vector<Word> cores(free.size());
  for (const bool is_near : {true, false})
    for (std::uint32_t core = 0; core < free.size() * 64 && wanted != 0; ++core) {
      if (!has(free, core) || model::has_device(near, core) != is_near) continue;
      model::set_device(cores, core);
      --wanted;
    }
  return cores;
}

}  // namespace

GresReserver::GresReserver(const Wish& wish)
    : per_node_((wish.flags & model::resv_flag::tres_per_node) != 0),
      counts_cores_(!wish.core_counts.empty()),
      nodes_left_(wish.node_counts.empty() ? std::uint64_t{per_node_} : wish.node_counts.front()),
      cores_left_(wish.core_counts.empty() ? 0 : wish.core_counts.front()),
      gres_left_(wish.gres) {}

std::optional<model::ReservedNode> GresReserver::take(const NodeInfo& node, ConstCores free,
                                                      std::vector<model::GresShare> taken) {
  const std::uint64_t later_nodes = nodes_left_ == 0 ? 0 : nodes_left_ - 1;
  const bool needs_all = per_node_ || nodes_left_ == 1;
  model::ReservedNode out{.node = node.id};
  std::vector<Word> near(free.size());
  std::vector<model::GresCount> left = gres_left_;
  for (model::GresCount& each : left) {
    model::GresCount here = each;
    if (!per_node_) here.count -= std::min(here.count, later_nodes);
    const std::uint64_t found = reserve_devices(node, here, taken, out, near);
    if (found < (needs_all ? each.count : std::min<std::uint64_t>(each.count, 1))) return std::nullopt;
    if (!per_node_) each.count -= found;
  }
  const std::uint64_t wanted = std::max<std::uint64_t>((cores_left_ + later_nodes) / (later_nodes + 1), 1);
  out.cores = reserve_cores(free, near, counts_cores_ ? wanted : out.gres.size());
  const std::uint64_t cores = model::device_count(out.cores);
  if (cores < (needs_all ? wanted : 1)) return std::nullopt;
  cores_left_ -= std::min(cores_left_, cores);
  gres_left_ = std::move(left);
  const bool has_all =
      cores_left_ == 0 && std::ranges::all_of(gres_left_, [](const auto& each) { return each.count == 0; });
  done_ = nodes_left_ == 0 ? has_all : --nodes_left_ == 0;
  return out;
}

}  // namespace flurm::sched
