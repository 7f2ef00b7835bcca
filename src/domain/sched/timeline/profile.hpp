// sched/timeline/profile.hpp — what is held on every node from now on, as a step for each change.
#pragma once
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "sched/select/cluster.hpp"
#include "sched/select/gres.hpp"

namespace flurm::sched {

inline constexpr TimeS kNever{INT64_MAX / 2};

/// The least that a job needs on a node, whichever nodes it gets.
struct NodeNeed {
  std::uint32_t cores = 1;
  std::uint64_t memory_mib = 0;
  bool idle = false;  // no other job there
  std::vector<GresNeed> gres;
  auto operator<=>(const NodeNeed&) const = default;
};

/// One node's use over time. The first step began before all times asked for; the last is for ever.
struct Timeline {
  struct Step {
    TimeS from;
    std::uint32_t free_cores = 0;
    NodeUse use;
  };
  std::vector<Step> steps;
  std::vector<Word> busy;                             // cores, as many words for each step
  std::vector<std::pair<TimeS, TimeS>> reservations;  // that begin later; without one, use only falls
};

/// A share of a holding, and until when it is held.
struct HeldShare {
  const Holding* holding = nullptr;
  std::uint32_t share = 0;
  TimeS until;
};

/// The timeline of a node on which all of `held` is held from the beginning. `held` goes out sorted.
Timeline make_timeline(const Cluster& cluster, NodeIndex node, std::vector<HeldShare>& held);

/// The timelines of all nodes during one pass: those of what runs, changed by what the pass decides. What runs is
/// shared between passes; only the nodes that are touched are copied.
class Profile {
 public:
  struct Bounds {
    std::vector<TimeS> times;                    ///< by node
    std::vector<TimeS> least_of_8, least_of_64;  ///< of so many in a row; 64 are a word of a Bitmap
    std::size_t version = 0;
  };
  /// What not_before() has found of the running jobs, for later profiles.
  struct Memory {
    struct Known {
      Bounds bounds;
      std::vector<std::uint32_t> versions;
    };
    std::vector<std::uint32_t> versions;  ///< of the running timelines, as Inventory::versions()
    std::map<std::vector<NodeNeed>, Known> by_needs;
    std::set<std::string, std::less<>> names;  ///< that those refer to
  };

  Profile(const Cluster& cluster, const std::vector<Timeline>& running, Memory* memory = nullptr)
      : cluster_(cluster), words_(cluster.words()), running_(running), changed_(running.size()), memory_(memory) {}

  /// Something that is held from the beginning on.
  void hold(const Holding& holding, TimeS until);
  /// Something that will be held.
  void reserve(const Holding& holding, TimeS from, TimeS until);
  /// The same, but no other job can be on its nodes meanwhile, so what it holds there need not be kept.
  void reserve_whole(const Holding& holding, TimeS from, TimeS until);
  /// A reserve() touches the node in that time.
  bool reserved(NodeIndex node, TimeS from, TimeS until) const;

  /// Earliest time ≥ `from` from which the node has what is needed for `duration_s`; kNever when there is none.
  /// O(steps of the node) as long as nothing is reserved on it.
  TimeS earliest(NodeIndex node, const NodeNeed& need, TimeS from, std::int64_t duration_s) const;
  /// For each node a time before which earliest() finds nothing from `now` on, which is the same in all calls. `needs`:
  /// by NodeInfo::kind. It is kept for all jobs that need as many cores and devices for about as long, so that a search
  /// passes over most nodes without reading their timelines.
  const Bounds& not_before(std::vector<NodeNeed> needs, TimeS now, std::int64_t duration_s);
  /// A hold() or reserve() was for whole blocks.
  bool closes_unit() const { return closes_unit_; }
  /// Grows with each hold() and reserve().
  std::size_t version() const { return touched_.size(); }
  /// The nodes that these have changed since, some of them more than once.
  std::span<const NodeIndex> touched_since(std::size_t version) const { return std::span(touched_).subspan(version); }
  /// A time before which earliest() finds nothing, by the reservations of the whole node alone.
  TimeS past_walls(NodeIndex node, TimeS from, std::int64_t duration_s) const {
    if (walls_.empty()) return from;
    for (const auto& [begin, end] : walls_[node]) {
      if (from + duration_s <= begin) break;
      from = std::max(from, end);
    }
    return from;
  }
  bool fits(std::uint32_t free_cores, const NodeUse& use, NodeIndex node, const NodeNeed& need) const {
    if (free_cores < need.cores || use.exclusive_jobs != 0 || (need.idle && use.jobs != 0)) return false;
    const NodeInfo& info = cluster_.node(node);
    return use.memory_mib + need.memory_mib <= info.memory_mib &&
           std::ranges::all_of(need.gres, [&](const GresNeed& each) { return has_free(each, info, use); });
  }
  /// For which times fill() gives the same, as long as the node does not change.
  struct Filled {
    TimeS from_least, from_before, until_after, until_most;
    std::uint32_t free_cores = 0;  ///< the fewest at one moment
    bool covers(TimeS from, TimeS until) const {
      return from_least <= from && from < from_before && until_after < until && until <= until_most;
    }
  };
  /// All that is held at any moment of that time, put into `usage`.
  Filled fill(Usage& usage, NodeIndex node, TimeS from, TimeS until) const;
  /// From when on nothing is held there.
  TimeS idle_from(NodeIndex node) const { return line(node).steps.back().from; }
  /// The node's last change at or before `time`; 0 if it has none.
  TimeS last_change(NodeIndex node, TimeS time) const;
  /// The first change on any of `nodes` after `after`; kNever when there is none.
  TimeS next_change(const Bitmap& nodes, TimeS after);

 private:
  const Timeline& line(NodeIndex node) const { return changed_[node] ? *changed_[node] : running_[node]; }
  Timeline& own_line(NodeIndex node);
  void add(Timeline& line, std::size_t first, std::size_t end, const Holding& holding, const Share& share);
  bool fits(const Timeline::Step& step, NodeIndex node, const NodeNeed& need) const {
    return fits(step.free_cores, step.use, node, need);
  }
  Bounds bounds_of_running(std::vector<NodeNeed> needs) const;
  void add_wall(NodeIndex node, TimeS from, TimeS until);
  /// Makes a step begin at `time`; returns it.
  std::size_t split(Timeline& line, TimeS time) const;

  const Cluster& cluster_;
  std::size_t words_;
  const std::vector<Timeline>& running_;
  std::vector<std::unique_ptr<Timeline>> changed_;  // null: as running_
  Memory* memory_;
  std::vector<NodeIndex> touched_;                  // by each change in turn
  std::vector<std::vector<std::pair<TimeS, TimeS>>> walls_;  // by node, once there is one: when it is reserved whole, sorted
  struct BoundsOfNeeds {
    Bounds of_running;                           // at version 0, where the duration does not matter
    std::map<std::int64_t, Bounds> by_duration;  // a power of two: for those of up to twice as many seconds
  };
  std::map<std::vector<NodeNeed>, BoundsOfNeeds> bounds_;
  using Change = std::pair<TimeS, NodeIndex>;
  std::vector<Change> running_changes_;  // sorted, once next_change() was asked
  std::map<TimeS, std::vector<NodeIndex>> planned_changes_;
  bool closes_unit_ = false;
};

}  // namespace flurm::sched
