// sched/backfill/node_counts.hpp — plans jobs that take whole nodes of a group of equal ones by counting the free
// nodes.
//
// Intervals that never overlap more deeply than there are nodes can always be given nodes, in the order of their
// starts. So names are chosen only when somebody needs them.
#pragma once
#include <vector>

#include "sched/timeline/profile.hpp"

namespace flurm::sched {

class NodeCounts {
 public:
  /// `profile` has no reservation on these nodes.
  NodeCounts(Bitmap nodes, const Profile& profile, const std::vector<TimeS>& known_until, TimeS now);

  const Bitmap& nodes() const { return nodes_; }
  const Bitmap& idle() const { return idle_; }
  /// The least of Inventory::known_until().
  TimeS known_until() const { return known_until_; }
  /// The first time, not before `from`, from which so many nodes are free for that long; kNever if there is none.
  TimeS earliest(std::uint32_t count, std::int64_t duration_s, TimeS from) const;
  /// Of idle nodes, from now on.
  void hold(const Holding& holding, TimeS until);

  struct Booking {
    std::size_t number = 0;  ///< the caller's
    std::uint32_t count = 0;
    TimeS from, until;
    std::vector<NodeIndex> nodes{};  ///< sorted; set by name_nodes()
  };
  void reserve(Booking booking);
  bool has_bookings() const { return !bookings_.empty(); }
  /// Gives each booking the nodes that become free last before it, which leaves idle nodes to others.
  std::vector<Booking> name_nodes() &&;

 private:
  struct Step {
    TimeS from;
    std::uint32_t free = 0;
  };
  std::size_t split(TimeS time);
  void subtract(std::uint32_t count, TimeS from, TimeS until);

  Bitmap nodes_, idle_;
  const Profile* profile_;
  TimeS known_until_ = kNever;
  std::vector<Step> steps_;  // the first is from now on
  std::vector<Booking> bookings_;
};

}  // namespace flurm::sched
