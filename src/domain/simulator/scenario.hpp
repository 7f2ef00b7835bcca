// simulator/scenario.hpp — a configuration to simulate, and the cluster state that it starts with.
#pragma once
#include <memory>

#include "base/time_zone.hpp"
#include "conf/config.hpp"
#include "conf/other_conf.hpp"
#include "model/backfill.hpp"
#include "simulator/faults.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"
#include "workload/budget_lines.hpp"
#include "workload/reservations.hpp"

namespace flurm::simulator {

struct Scenario {
  std::shared_ptr<const conf::Config> config;
  std::vector<model::Topology> topologies;
  conf::GresConf gres;
  model::BackfillPolicy policy;
  TimeZone zone = kUtcZone;
  conf::RecoveryPolicy recovery_policy{};
  conf::RetryRules retry_rules{};  ///< only with faults
  std::optional<Faults> faults{};
  std::string default_qos_list{};
};

/// Applies a command at the state's time. Errors: its refusal.
Result<JobId> execute(state::ClusterState& state, state::Command command);

/// Does what `scontrol reconfigure` would. New and changed nodes register as configured.
Result<void> reconfigure(state::ClusterState& state, const Scenario& scenario);

/// Turns off what needs the outside world, and powers up all nodes.
void detach(state::ClusterState& state, const Scenario& scenario, workload::Notes& notes);

/// An idle, detached cluster shortly before the first of the jobs, of which there must be at least one.
Result<state::ClusterState> idle_cluster(const Scenario& scenario, acct::Books books,
                                         const std::vector<workload::Job>& jobs, workload::Notes& notes);

/// A recorded job that ran with a limit above its partition's MaxTime was extended by an operator. It is given MaxTime
/// until it starts.
void note_extended_limits(const state::ClusterState& state, workload::Workload& workload);

/// The budgets are unused when the simulation begins. Errors: einval, invalid_account, invalid_qos.
Result<void> add_budgets(state::ClusterState& state, const workload::ListedBudgets& budgets, workload::Notes& notes);

/// They admit any job that names them. Errors: invalid_node_name.
Result<void> add_reservations(state::ClusterState& state, const std::vector<workload::Reservation>& reservations,
                              workload::Notes& notes);

}  // namespace flurm::simulator
