// simulator/node_keeper.cpp — see node_keeper.hpp.
#include "simulator/node_keeper.hpp"

#include <algorithm>

#include "translate/node_actions.hpp"

namespace flurm::simulator {

NodeKeeper::NodeKeeper(state::ClusterState& state, const Scenario& scenario, Faults* faults)
    : state_(state), scenario_(scenario), policy_(scenario.recovery_policy), faults_(faults), began_(state.now) {
  policy_.node_check.reboots = false;
  if (is_active()) seen_ = state.nodes;
  if (faults) outcome_.bad = faults->bad_nodes().size();
}

bool NodeKeeper::act(const std::function<void()>& plan_ahead) {
  const auto next = [&] { return ctld::next_node_actions(state_, *scenario_.config, policy_, state_.now); };
  const auto starts_check = [](const model::NodeAction& each) {
    return each.kind == model::NodeAction::Kind::start_check;
  };
  follow();
  const bool has_repaired = repair();
  std::optional<state::ActOnNodes> command = next();
  if (command && !state_.pending.empty() && std::ranges::any_of(command->actions, starts_check)) {
    plan_ahead();
    command = next();
  }
  if (command) std::ignore = execute(state_, *command);
  follow();
  return has_repaired || command.has_value();
}

void NodeKeeper::follow() {
  PersistentMap<model::Node>::diff(seen_, state_.nodes, [&](std::uint64_t, const auto& before, const auto& node) {
    if (before && node && before->health != node->health) node_changed(*before, *node);
  });
  seen_ = state_.nodes;
}

void NodeKeeper::note_unchecked(const model::Node& node) {
  const TimeS since = std::max({began_, recovery::health_of(node).checked_at, resumed_[node.id]});
  if (!recovery::is_quarantined(node))
    outcome_.longest_unchecked_s = std::max(outcome_.longest_unchecked_s, state_.now - since);
}

void NodeKeeper::node_changed(const model::Node& before, const model::Node& node) {
  const model::NodeHealth &old = recovery::health_of(before), &health = recovery::health_of(node);
  const bool is_bad = faults_ && faults_->bad_nodes().contains(node.id);
  if (health.checked_at != old.checked_at) {
    ++outcome_.checks;
    note_unchecked(before);
  }
  if (health.is_reported && !old.is_reported) ++(is_bad ? outcome_.right_reports : outcome_.wrong_reports);
  if (!recovery::is_quarantined(node)) {
    repairs_.erase(node.id);
    if (recovery::is_quarantined(before)) resumed_[node.id] = state_.now;
  } else if (!recovery::is_quarantined(before)) {
    ++(is_bad ? outcome_.right_quarantines : outcome_.wrong_quarantines);
    if (is_bad) found_.insert(node.id);
    if (faults_ && faults_->options().repair_s != kInfinite32)
      repairs_[node.id] = state_.now + std::int64_t{faults_->options().repair_s};
  }
}

bool NodeKeeper::repair() {
  state::UpdateNodes resume{.state = model::node_flag::resume};
  for (const auto& [node, time] : repairs_)
    if (time <= state_.now) resume.nodes.push_back(node);
  for (const model::NodeId node : resume.nodes) {
    faults_->repair(node);
    repairs_.erase(node);
  }
  return !resume.nodes.empty() && execute(state_, std::move(resume)).has_value();
}

std::optional<TimeS> NodeKeeper::next_event() const {
  std::optional<TimeS> next;
  if (has_checks()) next = state_.now + std::clamp<std::int64_t>(policy_.node_check.period_s / 100, 60, 900);
  for (const auto& [node, time] : repairs_) next = std::min(next.value_or(time), time);
  return next;
}

NodeOutcome NodeKeeper::take_outcome() && {
  const recovery::NodeView view = ctld::node_view(state_, state_.now);
  state_.nodes.for_each([&](std::uint64_t, const auto& node) {
    if (recovery::check_partition(policy_.node_check, view, node->id) && node->usable()) note_unchecked(*node);
    return true;
  });
  outcome_.found = found_.size();
  return outcome_;
}

}  // namespace flurm::simulator
