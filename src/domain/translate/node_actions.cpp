// translate/node_actions.cpp — see node_actions.hpp.
#include "translate/node_actions.hpp"

#include "conf/power.hpp"
#include "sched/select/place.hpp"

namespace flurm::ctld {
namespace {

/// With those GPUs in service that its next check gets.
std::shared_ptr<const model::Node> as_checked(model::Node node) {
  auto health = std::make_shared<model::NodeHealth>(recovery::health_of(node));
  std::erase_if(health->gpus, [&](const model::GpuHealth& gpu) { return recovery::is_checked_next(*health, gpu); });
  node.health = std::move(health);
  return std::make_shared<const model::Node>(std::move(node));
}

/// What a job with --exclusive --mem=0 would get there, whatever its partition allows.
model::NodeShare whole_node(const state::ClusterState& state, model::NodeId id) {
  sched::View view{.settings = state.settings};
  view.settings.switches.clear();
  view.settings.topologies.clear();
  view.nodes.set(id, as_checked(*state.node(id)));
  view.partitions.push_back(
      std::make_shared<const model::Partition>(model::Partition{.nodes = {id}, .total_nodes = 1}));
  const sched::Cluster cluster(view);
  model::JobRequest request;
  request.num_tasks = request.min_cpus = request.min_nodes = request.max_nodes = 1;
  request.pn_min_memory = 0;
  request.shared = job_shared::none;
  const auto shape = sched::make_shape(request, 0, cluster, view.settings);
  const auto holding = shape ? sched::Placer(cluster).place_when_idle(*shape, shape->nodes) : std::nullopt;
  if (!holding) return {};
  const sched::Share& share = holding->shares.front();
  return {id, share.cpus, share.memory_mib, {share.cores.begin(), share.cores.end()}, share.gres};
}

}  // namespace

recovery::NodeView node_view(const state::ClusterState& state, TimeS now) {
  return {state.nodes, state.partitions, state.reservations, state.planned, state.node_checks_since, now};
}

std::optional<state::ActOnNodes> next_node_actions(const state::ClusterState& state, const conf::Config& config,
                                                   conf::RecoveryPolicy policy, TimeS now) {
  if (state.migration.going_back || state.restored.reconciling) return std::nullopt;
  conf::NodeCheckRule& rule = policy.node_check;
  rule.reboots = rule.reboots && conf::reboot_action(config).has_value();
  recovery::NodePlan plan = recovery::plan_nodes(policy, node_view(state, now));
  const bool has_checks = rule.mode != conf::PolicyMode::off;
  if (plan.actions.empty() && (state.node_checks_since || !has_checks)) return std::nullopt;
  state::ActOnNodes command{.actions = std::move(plan.actions), .quarantine_max = plan.quarantine_max};
  for (model::NodeAction& action : command.actions)
    if (action.kind == model::NodeAction::Kind::start_check) action.share = whole_node(state, action.node);
  if (has_checks)
    command.check = {.program = rule.program,
                     .directory = rule.output.empty() ? config.slurmd_spooldir : rule.output,
                     .user = config.slurmd_user_name,
                     .minutes = (rule.time_s + 59) / 60,
                     .quarantines = rule.mode == conf::PolicyMode::act};
  return command;
}

}  // namespace flurm::ctld
