// state/commands/configure.cpp — the configuration files' view of the cluster enters the state.
#include <algorithm>
#include <set>

#include "base/hostlist.hpp"
#include "model/node_topology.hpp"
#include "state/jobs/partition_list.hpp"
#include "state/nodes/cloud_places.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/jobs/licenses.hpp"
#include "state/nodes/features.hpp"
#include "state/nodes/node_selection.hpp"
#include "state/nodes/power.hpp"
#include "state/nodes/removed_nodes.hpp"
#include "state/accounting/reports.hpp"
#include "state/reservations/reservations.hpp"
#include "state/rules.hpp"
#include "state/cluster/triggers.hpp"

namespace flurm::state {
namespace {

using model::Node;
using model::NodeBase;
namespace node_flag = model::node_flag;

void set_initial(ClusterState& state, Node& node) {
  const std::uint32_t asked = node.config.initial_state;
  node.base = static_cast<NodeBase>(asked & 0xf);
  node.flags = asked & ~0xfu;
  const bool has_daemon = !state.follows(Rule::has_external_nodes) || !node.has(node_flag::external);
  if (node.base == NodeBase::idle && has_daemon) node.base = NodeBase::unknown;  // until its daemon has said so
  if (!node.config.reason.empty()) {
    node.reason = node.config.reason;
    node.reason_uid = state.settings.slurm_user;
    node.reason_time = state.now;
  }
  node.features_active = node.config.features;
  node.comment = node.config.comment;
  node.extra = node.config.extra;
}

/// `last_added`: by the same command, or 0.
model::NodeId add_node(ClusterState& state, const model::NodeConfig& config, std::uint32_t flags,
                       model::NodeId& last_added) {
  auto node = std::make_shared<Node>();
  node->id = last_added = take_node_id(state, last_added);
  node->config = config;
  node->cores_used.assign((node->core_count() + 63) / 64, 0);
  set_initial(state, *node);
  node->flags |= flags;
  if (flags & node_flag::dynamic_norm && !config.topology.empty()) node->topology = config.topology;
  configure_node(state, *node, config);
  keep_reported_features(state, *node, "");
  const model::NodeId id = node->id;
  state.nodes.set(id, std::move(node));
  return id;
}

void put_nodes(ClusterState& state, const std::vector<model::NodeConfig>& configs) {
  std::set<std::string_view> names;
  model::NodeId last_added = 0;
  auto ids = std::make_shared<std::map<std::string, model::NodeId, std::less<>>>();
  for (const model::NodeConfig& config : configs) {
    names.insert(config.name);
    if (const Node* known = state.node(config.name)) {
      ids->emplace(config.name, known->id);
      const bool notes_address = state.follows(Rule::saves_power) && known->has(node_flag::cloud);
      const bool has_helpers = state.settings.features.enabled() || !known->features_offered.empty();
      if (known->config == config && !known->removed && !known->is_leaving && !notes_address && !has_helpers) continue;
      const model::NodeId known_id = known->id;
      edit_node(state, known_id, [&](Node& node) {
        const std::string active = node.features_active;
        if (node.features_active == node.config.features) node.features_active = config.features;
        configure_node(state, node, config);
        keep_reported_features(state, node, active);
        node.removed = false;
        stop_leaving(node);
      });
      recount_node(state, known_id);
      continue;
    }
    ids->emplace(config.name, add_node(state, config, 0, last_added));
  }
  std::vector<model::NodeId> gone;
  state.nodes.for_each([&](std::uint64_t id, const auto& node) {
    if (node->removed || names.contains(node->config.name)) return true;
    if (node->has(node_flag::dynamic_norm))  // it never was in the file
      ids->emplace(node->config.name, node->id);
    else
      gone.push_back(static_cast<model::NodeId>(id));
    return true;
  });
  for (model::NodeId id : gone) {
    if (state.follows(Rule::drains_removed_nodes) && has_jobs(*state.node(id))) {
      edit_node(state, id, [](Node& node) { node.is_leaving = true; });
      ids->emplace(state.node(id)->config.name, id);
      continue;
    }
    take_node_down(state, id, "removed from the configuration", state.settings.slurm_user);
    mark_removed(state, id);
  }
  state.node_ids = std::move(ids);
  state.nodes_changed = state.now;
}

model::NodePlaces configured_places(const std::vector<model::NodeConfig>& nodes) {
  model::NodePlaces places;
  for (const model::NodeConfig& node : nodes)
    if (!node.topology.empty()) places[node.topology].push_back(node.name);
  return places;
}

/// A place that was set at run time is dropped if the new topologies lack it.
void restore_places(ClusterState& state, bool of_static_nodes) {
  model::NodePlaces places;
  for (const auto& [name, id] : *state.node_ids) {
    if (!state.node(id)->topology) continue;
    if (of_static_nodes || state.node(id)->has(node_flag::cloud | node_flag::dynamic_norm))
      places[*state.node(id)->topology].push_back(name);
    else
      edit_node(state, id, [](Node& node) { node.topology.reset(); });
  }
  std::vector<std::string> moved;
  for (const auto& each : places) moved.insert(moved.end(), each.second.begin(), each.second.end());
  remember_cloud_places(state, moved);
  if (model::move_nodes(state.settings, places)) return;
  for (const auto& each : places)
    if (!model::move_nodes(state.settings, {each}))
      for (const std::string& name : each.second)
        edit_node(state, state.node(name)->id, [](Node& node) { node.topology.reset(); });
}

}  // namespace

Result<void> resolve_partition(const ClusterState& state, model::Partition& partition) {
  partition.nodes.clear();
  partition.total_nodes = partition.total_cpus = 0;
  if (!state.settings.node_sets.empty())
    partition.nodes = select_nodes(state, node_sets_in(state.settings, partition.nodesets)).value_or(partition.nodes);
  Result<void> result;
  std::vector<std::string> hosts;
  if (partition.nodes_text == "ALL") {
    for (const auto& [name, id] : *state.node_ids)
      if (!state.node(id)->is_leaving) hosts.push_back(name);
  } else if (!partition.nodes_text.empty()) {
    FLURM_TRY(hosts, expand_hosts(partition.nodes_text));
  }
  for (const std::string& host : hosts) {
    const Node* node = state.node(host);
    if (node)
      partition.nodes.push_back(node->id);
    else if (result)
      result = fail(Errc::invalid_node_name, "partition {}: no node {}", partition.name, host);
  }
  std::sort(partition.nodes.begin(), partition.nodes.end());
  partition.nodes.erase(std::unique(partition.nodes.begin(), partition.nodes.end()), partition.nodes.end());
  for (model::NodeId id : partition.nodes) partition.total_cpus += state.node(id)->config.cpus;
  partition.total_nodes = static_cast<std::uint32_t>(partition.nodes.size());
  return result;
}

void resolve_anew(ClusterState& state) {
  for (auto& each : state.partitions) {
    model::Partition partition = *each;
    (void)resolve_partition(state, partition);  // a node of its list may have gone
    if (partition != *each) each = std::make_shared<const model::Partition>(std::move(partition));
  }
  state.nodes_changed = state.partitions_changed = state.now;
  follow_configuration(state);
}

Reply apply_to(ClusterState& state, const Configure& command) {
  if (command.files) {
    if (Reply noted = apply_to(state, *command.files); noted.code != Errc::success) return noted;
    if (!command.files->version) ++state.configuration.readings;
  }
  const bool reported = reporting(state);
  const bool changes_layers = state.settings.resources != command.settings.resources;
  state.settings = command.settings;
  if (!state.settings.records_recent_use) state.recent_use = {};
  if (changes_layers) recount_all_layers(state);
  if (command.audit_limits && state.follows(Rule::has_audit_trail)) {
    state.audit_trail.limits = *command.audit_limits;
    audit::enforce_limits(state.audit_trail, state.now);
  }
  if (!state.node_ids) state.node_ids = std::make_shared<const std::map<std::string, model::NodeId, std::less<>>>();
  put_nodes(state, command.nodes);
  std::vector<std::shared_ptr<const model::Partition>> partitions;
  Reply reply;
  if (const auto moved = model::move_nodes(state.settings, configured_places(command.nodes)); !moved)
    reply = {.code = moved.error().code, .text = moved.error().text};
  restore_places(state, command.keep_updates);
  for (model::Partition partition : command.partitions) {
    const model::Partition* old = state.partition(partition.name);
    if (old && command.keep_updates) partition.state_up = old->state_up;
    if (auto resolved = resolve_partition(state, partition); !resolved) {
      reply.code = resolved.error().code;
      reply.text = resolved.error().text;
    }
    partitions.push_back(std::make_shared<const model::Partition>(std::move(partition)));
  }
  state.partitions = std::move(partitions);
  state.partitions_changed = state.config_changed = state.now;
  follow_configuration(state);
  if (!reported && reporting(state)) begin_reporting(state);
  follow_power_rule(state);
  if (!reporting(state)) apply_to(state, ForgetReports{.up_to = state.next_report});  // nobody will ask for them
  if (!command.keep_updates)
    note_event(state, {.target = model::TriggerTarget::node, .event = model::trigger_event::reconfig});
  return reply;
}

Reply apply_to(ClusterState& state, const SetDampening& command) {
  state.settings.priority.damping = command.factor;
  state.config_changed = state.now;
  return {};
}

Reply apply_to(ClusterState& state, const AddNodes& command) {
  if (const auto moved = model::move_nodes(state.settings, configured_places(command.nodes)); !moved)
    return {.code = moved.error().code, .text = moved.error().text};
  auto ids = std::make_shared<std::map<std::string, model::NodeId, std::less<>>>(*state.node_ids);
  model::NodeId last_added = 0;
  for (const model::NodeConfig& config : command.nodes)
    if (!ids->contains(config.name))
      ids->emplace(config.name, add_node(state, config, node_flag::dynamic_norm, last_added));
  state.node_ids = std::move(ids);
  follow_power_rule(state);
  resolve_anew(state);
  return {};
}

/// Source: slurm 22.05 src/slurmctld/node_mgr.c _delete_node().
Reply apply_to(ClusterState& state, const RemoveNode& command) {
  const Node* node = state.node(command.name);
  if (!node) return {.code = Errc::invalid_node_name};
  if (has_jobs(*node)) return {.code = Errc::nodes_busy};
  for (const auto& reservation : state.reservations)
    if (reservation->active(state.now) && reservation->find(node->id)) return {.code = Errc::nodes_busy};
  const model::NodeId id = node->id;
  if (node->topology) std::ignore = model::move_nodes(state.settings, {{"", {command.name}}});
  mark_removed(state, id);
  auto ids = std::make_shared<std::map<std::string, model::NodeId, std::less<>>>(*state.node_ids);
  ids->erase(command.name);
  state.node_ids = std::move(ids);
  resolve_anew(state);
  return {};
}

Reply apply_to(ClusterState& state, const PutPartition& command) {
  model::Partition partition = command.partition;
  const model::Partition* old = state.partition(partition.name);
  if (command.create == (old != nullptr)) return {.code = Errc::invalid_partition_name};
  if (auto resolved = resolve_partition(state, partition); !resolved)
    return {.code = resolved.error().code, .text = resolved.error().text};
  if (partition.flags & model::partition_flag::is_default) {
    for (auto& other : state.partitions) {
      if (other->name == partition.name || !(other->flags & model::partition_flag::is_default)) continue;
      auto changed = std::make_shared<model::Partition>(*other);
      changed->flags &= ~model::partition_flag::is_default;
      other = std::move(changed);
    }
  }
  auto shared = std::make_shared<const model::Partition>(std::move(partition));
  if (command.create) {
    state.partitions.push_back(std::move(shared));
  } else {
    for (auto& each : state.partitions)
      if (each->name == shared->name) each = shared;
  }
  state.partitions_changed = state.now;
  follow_configuration(state);
  return {};
}

Reply apply_to(ClusterState& state, const DeletePartition& command) {
  if (!state.partition(command.name)) return {.code = Errc::invalid_partition_name};
  if (has_jobs(state, command.name)) return {.code = Errc::partition_in_use};
  for (const auto& reservation : state.reservations)
    if (reservation->partition == command.name) return {.code = Errc::partition_in_use};
  remove_from_lists(state, command.name);
  std::erase_if(state.partitions, [&](const auto& each) { return each->name == command.name; });
  state.partitions_changed = state.now;
  return {};
}

}  // namespace flurm::state
