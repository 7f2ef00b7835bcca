// sched/select/rings.cpp — topology/ring and topology/torus3d: places whose nodes follow from where they lie.
// Source: slurm 26.05 src/plugins/topology/ring/eval_nodes_ring.c, torus3d/eval_nodes_torus3d.c, torus3d_record.c.
#include <algorithm>
#include <numeric>
#include <tuple>

#include "sched/select/places.hpp"

namespace flurm::sched {
namespace {

/// A set of exactly as many nodes as are wanted, and what speaks against it.
struct Place {
  std::tuple<std::uint32_t, std::size_t, std::size_t> cost;
  Bitmap nodes;
};

/// The cheapest first.
template <class Try>
bool try_all(std::vector<Place>& places, const Try& attempt) {
  std::ranges::stable_sort(places, {}, &Place::cost);
  return std::ranges::any_of(places, [&](const Place& place) { return attempt(place.nodes); });
}

class Rings final : public Places {
 public:
  Rings(const model::Topology& described, const Cluster& cluster) {
    for (const model::TopologyUnit& unit : described.units) {
      rings_.push_back(nodes_in_order(cluster, unit.nodes));
      add_members(cluster, set_of(cluster, rings_.back()));
    }
  }

 protected:
  /// Light nodes, and rings with few free ones, go first.
  bool search(const Search& search, const Try& attempt) const override {
    std::vector<Place> places;
    for (const std::vector<NodeIndex>& ring : rings_) {
      const auto is_free = [&](NodeIndex node) { return search.free.test(node); };
      const auto free = static_cast<std::size_t>(std::ranges::count_if(ring, is_free));
      if (free < search.count) continue;
      for (std::size_t first = 0; first < (search.count == ring.size() ? 1 : ring.size()); ++first) {
        Bitmap nodes(search.cluster.size());
        std::uint32_t found = 0;
        while (found < search.count && is_free(ring[(first + found) % ring.size()]))
          nodes.set(ring[(first + found++) % ring.size()]);
        if (found < search.count || (search.required && !search.required->subset_of(nodes))) continue;
        places.push_back({{highest_weight(search.cluster, nodes), free, 0}, std::move(nodes)});
      }
    }
    return try_all(places, attempt);
  }

 private:
  std::vector<std::vector<NodeIndex>> rings_;
};

class Toruses final : public Places {
 public:
  Toruses(const model::Topology& described, const Cluster& cluster) {
    for (const model::Torus& torus : described.toruses) {
      Known& known = toruses_.emplace_back(Known{torus, {}, Bitmap(cluster.size())});
      for (const std::string& name : torus.nodes) {
        known.nodes.push_back(name.empty() ? kNoNode : cluster.index_of(name));
        if (known.nodes.back() != kNoNode) known.all.set(known.nodes.back());
      }
      known.torus.nodes.clear();
      if (!torus.placements.empty()) add_members(cluster, known.all);
    }
  }

 protected:
  /// Light nodes go first; then what leaves most of the next larger boxes whole; then toruses with few free nodes.
  bool search(const Search& search, const Try& attempt) const override {
    std::vector<Place> places;
    for (const Known& torus : toruses_) {
      const std::size_t idle = search.free.count_and(torus.all);
      const auto& placements = torus.torus.placements;
      const auto larger =
          std::ranges::find_if(placements, [&](const auto& p) { return p.size.volume() > search.count; });
      std::vector<Bitmap> worth_keeping;
      for (const model::Torus::Placement& placement : placements) {
        if (placement.size.volume() != search.count) continue;
        if (worth_keeping.empty() && larger != placements.end()) worth_keeping = free_boxes(torus, *larger, search);
        for (Bitmap& box : free_boxes(torus, placement, search)) {
          if (search.required && !search.required->subset_of(box)) continue;
          const auto broken =
              std::ranges::count_if(worth_keeping, [&](const Bitmap& kept) { return kept.intersects(box); });
          places.push_back(
              {{highest_weight(search.cluster, box), static_cast<std::size_t>(broken), idle}, std::move(box)});
        }
      }
    }
    return try_all(places, attempt);
  }

 private:
  struct Known {
    model::Torus torus;
    std::vector<NodeIndex> nodes;  // of each point
    Bitmap all;
  };

  /// Where boxes begin on one axis: every `step`, around the torus, until it comes back.
  static std::vector<std::uint32_t> beginnings(std::uint32_t size, std::uint32_t first, std::uint32_t step) {
    std::vector<std::uint32_t> out{first};
    for (std::uint32_t at = (first + step) % size; at != first; at = (at + step) % size) out.push_back(at);
    return out;
  }

  static std::vector<Bitmap> free_boxes(const Known& known, const model::Torus::Placement& p, const Search& search) {
    std::vector<Bitmap> out;
    const model::Torus::Point& size = known.torus.size;
    for (const std::uint32_t x : beginnings(size.x, p.first.x, p.step.x))
      for (const std::uint32_t y : beginnings(size.y, p.first.y, p.step.y))
        for (const std::uint32_t z : beginnings(size.z, p.first.z, p.step.z)) {
          Bitmap box(search.cluster.size());
          bool free = true;
          for (std::uint32_t i = 0; free && i < p.size.volume(); ++i) {
            const std::size_t px = (x + i % p.size.x) % size.x, py = (y + i / p.size.x % p.size.y) % size.y,
                              pz = (z + i / p.size.x / p.size.y) % size.z;
            const NodeIndex node = known.nodes[px + size.x * (py + size.y * pz)];
            free = node != kNoNode && search.free.test(node);
            if (free) box.set(node);
          }
          if (free) out.push_back(std::move(box));
        }
    return out;
  }

  std::vector<Known> toruses_;
};

}  // namespace

std::shared_ptr<const Topology> make_rings(const model::Topology& described, const Cluster& cluster) {
  return std::make_shared<const Rings>(described, cluster);
}

std::shared_ptr<const Topology> make_toruses(const model::Topology& described, const Cluster& cluster) {
  return std::make_shared<const Toruses>(described, cluster);
}

}  // namespace flurm::sched
