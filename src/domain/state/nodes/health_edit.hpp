// state/nodes/health_edit.hpp — changes of a node's health record that its own commands and those of its GPUs share.
#pragma once
#include <memory>
#include <string>
#include <utility>

#include "recovery/node_policy.hpp"
#include "state/edit.hpp"

namespace flurm::state {

template <class Change>
void change_health(model::Node& node, Change change) {
  auto health = std::make_shared<model::NodeHealth>(recovery::health_of(node));
  change(*health);
  node.health = std::move(health);
}

template <class Change>
void edit_health(ClusterState& state, model::NodeId id, Change change) {
  edit_node(state, id, [&](model::Node& node) { change_health(node, change); });
}

void add_event(ClusterState& state, model::NodeHealth& health, model::NodeHealth::Event::Kind kind, std::string text,
               std::uint32_t gpu = model::kWholeNode);

/// The quarantined unit has passed a check. Returns whether it is in service again. If not, it keeps coming back, and
/// has a fault that the check does not find.
bool return_after_check(model::UnitHealth& health, TimeS now);

/// No user avoids this unit any more. For a node, that includes its GPUs.
void forget_streaks_on(ClusterState& state, const std::string& node, std::uint32_t gpu = model::kWholeNode);

}  // namespace flurm::state
