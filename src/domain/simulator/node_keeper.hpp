// simulator/node_keeper.hpp — stands in for the leader's BadNodes and NodeCheck, and for an administrator who repairs.
#pragma once
#include <functional>
#include <map>

#include "simulator/outcome.hpp"
#include "simulator/scenario.hpp"

namespace flurm::simulator {

class NodeKeeper {
 public:
  /// The arguments must outlive it. `faults` may be null.
  NodeKeeper(state::ClusterState& state, const Scenario& scenario, Faults* faults);

  /// Without faults and checks, there is nothing to do.
  bool is_active() const { return faults_ || has_checks(); }
  /// Takes the actions that are due, and returns whether there were any. `plan_ahead` must bring the expected starts
  /// of pending jobs up to date.
  bool act(const std::function<void()>& plan_ahead);
  std::optional<TimeS> next_event() const;
  NodeOutcome take_outcome() &&;

 private:
  bool has_checks() const { return policy_.node_check.mode != conf::PolicyMode::off; }
  void follow();
  void node_changed(const model::Node& before, const model::Node& node);
  void note_unchecked(const model::Node& node);
  bool repair();

  state::ClusterState& state_;
  const Scenario& scenario_;
  conf::RecoveryPolicy policy_;
  Faults* faults_;
  TimeS began_;
  PersistentMap<model::Node> seen_;
  std::map<model::NodeId, TimeS> repairs_, resumed_;
  std::set<model::NodeId> found_;
  NodeOutcome outcome_;
};

}  // namespace flurm::simulator
