// sim/partial_failure.hpp — one lasting fault of one controller, during which the cluster must keep working.
#pragma once
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "model/node.hpp"
#include "sim/client.hpp"
#include "sim/controller.hpp"
#include "sim/judge.hpp"
#include "sim/node.hpp"

namespace flurm::sim {

class PartialFailure {
 public:
  static constexpr Micros kDuration = 9 * kSecond;

  /// Injects the fault. `members` are at least three, all running, in the order of slurm.conf.
  PartialFailure(const std::vector<Controller*>& members, const std::vector<std::unique_ptr<Node>>& nodes,
                 const Judge& judge, const Promises& promises);

  const std::string& description() const { return description_; }
  /// Call several times a second. Returns what is wrong, or nothing.
  std::string check() const;
  void repair();

 private:
  std::string check_state(const state::ClusterState& state) const;

  const std::vector<std::unique_ptr<Node>>& nodes_;
  const Judge& judge_;
  const Promises& promises_;
  const Micros begun_ = World::the().now();
  Controller* victim_ = nullptr;
  std::string description_;
  bool must_not_lead_ = true;
  TimeS time_before_;
  std::set<model::NodeId> down_before_;
};

}  // namespace flurm::sim
