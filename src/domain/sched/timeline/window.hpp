// sched/timeline/window.hpp — what is held on nodes at any moment of some time, as a Usage in which the placer can look
// for room.
//
// Behind a job that takes the whole cluster, hundreds of searches ask about the same time of all nodes. So a node's
// timeline is read again only when it has changed, or when other steps of it lie in the time.
#pragma once
#include <vector>

#include "sched/select/cluster.hpp"
#include "sched/timeline/profile.hpp"

namespace flurm::sched {

class Window {
 public:
  /// Both must outlive it.
  Window(const Cluster& cluster, const Profile& profile) : profile_(profile), usage_(cluster), shown_(cluster.size()) {}

  /// From now on it is about this time, and about the profile as it is.
  void move(TimeS from, TimeS until);
  /// usage() is right about this node.
  void show(NodeIndex node) {
    if (!shown_[node].covers(from_, until_)) fill(node);
  }
  /// As Profile::earliest() would find nothing later than the beginning, and the devices are the same ones all the
  /// time.
  bool has_room(NodeIndex node, const NodeNeed& need) {
    show(node);
    return profile_.fits(shown_[node].free_cores, usage_.at(node), node, need);
  }
  /// The fewest that are free at any moment of the time.
  std::uint32_t free_cores(NodeIndex node) {
    show(node);
    return shown_[node].free_cores;
  }
  const Usage& usage() const { return usage_; }

 private:
  void fill(NodeIndex node);

  const Profile& profile_;
  Usage usage_;
  std::vector<Profile::Filled> shown_;  // by node
  TimeS from_, until_;
  std::size_t version_ = 0;  // of the profile
};

}  // namespace flurm::sched
