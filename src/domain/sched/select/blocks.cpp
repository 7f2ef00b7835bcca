// sched/select/blocks.cpp — topology/block: blocks of nodes in a row, of which groups of two, four, eight and so on lie
// close, as far as BlockSizes names them. A job gets the smallest group that it could fit in, and there as few smaller
// groups, and as few blocks, as possible. Source: slurm 26.05 src/plugins/topology/block/eval_nodes_block.c.
#include <algorithm>
#include <bit>
#include <map>
#include <tuple>

#include "sched/select/places.hpp"

namespace flurm::sched {
namespace {

class Blocks final : public Places {
 public:
  Blocks(const model::Topology& described, const Cluster& cluster)
      : size_(std::max(described.block_nodes, 1u)), groups_(described.block_groups) {
    for (const model::TopologyUnit& unit : described.units) {
      blocks_.emplace_back(set_of(cluster, nodes_in_order(cluster, unit.nodes)));
      add_members(cluster, blocks_.back().nodes());
    }
    block_of_ = unit_of_each(cluster, blocks_);
    if (groups_.empty()) groups_ = {1};
  }

  Parts parts_for(const Demand& demand) const override {
    if (demand.segment != 0 || blocks_.empty()) return {};
    const std::size_t group = group_for(nodes_needed(least_nodes(demand), demand.min_cpus));
    return {block_of_, static_cast<std::uint32_t>(blocks_.size()), static_cast<std::uint32_t>(group)};
  }

  Bitmap whole_units(const Bitmap& nodes) const override {
    Bitmap out = nodes;
    for (const NodeGroup& block : blocks_)
      if (block.count_in(nodes) != 0) out |= block.nodes();
    return out;
  }

 protected:
  bool search(const Search& search, const Try& attempt) const override {
    const std::size_t group = group_for(search.count);
    std::vector<std::tuple<std::uint32_t, std::size_t, std::size_t>> order;  // weight, free nodes, last ones first
    const bool weights_differ = search.cluster.weight_changes().any();
    std::vector<std::size_t> free(blocks_.size());
    for (std::size_t i = 0; i < blocks_.size(); ++i) free[i] = blocks_[i].count_in(search.free);
    for (std::size_t first = 0; first < blocks_.size(); first += group) {
      const std::size_t last = std::min(first + group, blocks_.size());
      std::size_t there = 0;
      for (std::size_t i = first; i < last; ++i) there += free[i];
      if (there < search.count) continue;
      if (search.required && !search.required->subset_of(search.free & nodes_of(first, group))) continue;
      std::uint32_t weight = kInfinite32;
      const auto weigh = [&](std::size_t i) {
        weight = std::min(weight, search.cluster.node(static_cast<NodeIndex>(i)).weight);
      };
      for (std::size_t i = first; i < last && weights_differ; ++i) blocks_[i].for_each_in(search.free, weigh);
      order.emplace_back(weight, there, blocks_.size() - first);
    }
    std::ranges::sort(order);
    return std::ranges::any_of(order, [&](const auto& each) {
      return search_group(search, blocks_.size() - std::get<2>(each), group, free, attempt);
    });
  }

  std::vector<Bitmap> regions(const Search& segment, std::uint32_t segments, bool spread) const override {
    const std::uint32_t each = spread ? (segment.count + size_ - 1) / size_ * size_ : segment.count;
    const std::size_t group = group_for(each * segments);
    std::vector<Bitmap> out;
    for (std::size_t first = 0; first < blocks_.size(); first += group) {
      Bitmap part = segment.free & nodes_of(first, group);
      if (part.count() >= std::size_t{segment.count} * segments) out.push_back(std::move(part));
    }
    std::ranges::stable_sort(
        out, {}, [&](const Bitmap& part) { return std::pair(lowest_weight(segment.cluster, part), part.count()); });
    return out;
  }

 private:
  /// How many blocks the job's group has: the fewest that hold so many nodes, or all that there are.
  std::size_t group_for(std::uint32_t nodes) const {
    const std::uint32_t blocks = (nodes + size_ - 1) / size_;
    const auto found = std::ranges::lower_bound(groups_, blocks);
    return found == groups_.end() ? blocks_.size() : std::min<std::size_t>(*found, blocks_.size());
  }
  /// The largest group that is too small for it. It gets no more of them than it needs.
  std::size_t smaller_group(std::uint32_t nodes) const {
    const std::uint32_t blocks = std::bit_ceil((nodes + size_ - 1) / size_);
    const auto found = std::ranges::lower_bound(groups_, blocks);
    return found == groups_.begin() ? 1 : *(found - 1);
  }

  Bitmap nodes_of(std::size_t first, std::size_t count) const {
    Bitmap out(blocks_.front().nodes().size());
    for (std::size_t i = first; i < std::min(first + count, blocks_.size()); ++i) out |= blocks_[i].nodes();
    return out;
  }

  /// Takes block after block. Those that have what is missing go before others, the fullest of them first; else the
  /// emptiest.
  bool search_group(const Search& search, std::size_t first, std::size_t group, const std::vector<std::size_t>& free,
                    const Try& attempt) const {
    const std::size_t last = std::min(first + group, blocks_.size()), smaller = smaller_group(search.count);
    std::size_t more = (search.count + smaller * size_ - 1) / (smaller * size_);
    std::map<std::size_t, std::size_t> part_free;  // of each smaller group
    for (std::size_t i = first; i < last; ++i) part_free[i / smaller] += free[i];
    std::vector<bool> used(blocks_.size()), opened(blocks_.size() / smaller + 1);
    Bitmap place(search.free.size());
    std::size_t missing = search.count;
    const auto fit = [&](std::size_t there) {
      return there >= missing ? std::pair(true, ~there) : std::pair(false, there);
    };
    for (;;) {
      std::size_t best = last;
      const auto rank = [&](std::size_t i) {
        const bool required = search.required && blocks_[i].count_in(*search.required) != 0;
        return std::tuple(required, bool{opened[i / smaller]}, fit(part_free[i / smaller]), i / smaller, fit(free[i]),
                          i);
      };
      for (std::size_t i = first; i < last; ++i)
        if (!used[i] && free[i] != 0 && (opened[i / smaller] || more != 0) && (best == last || rank(i) > rank(best)))
          best = i;
      if (best == last) return false;
      if (!opened[best / smaller]) --more;
      used[best] = opened[best / smaller] = true;
      place |= search.free & blocks_[best].nodes();
      missing -= std::min(missing, free[best]);
      if (missing == 0 && attempt(place)) return true;
    }
  }

  std::uint32_t size_;                 // nodes of a block
  std::vector<std::uint32_t> groups_;  // in blocks, smallest first
  std::vector<NodeGroup> blocks_;
  std::vector<std::uint32_t> block_of_;
};

}  // namespace

std::shared_ptr<const Topology> make_blocks(const model::Topology& described, const Cluster& cluster) {
  return std::make_shared<const Blocks>(described, cluster);
}

}  // namespace flurm::sched
