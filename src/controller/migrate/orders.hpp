// migrate/orders.hpp — what an administrator's order makes of state::Migration. Pure; the Driver does the rest.
#pragma once
#include <string>

#include "state/cluster_state.hpp"

namespace flurm::migrate {

struct Order {
  std::optional<state::Migration::Mode> mode;  ///< none: roll back
  std::string partitions, nodes;               ///< of mode active; both empty: as they were
  std::string release;                         ///< of a roll-back, "24.11"; empty: the one that the site had
  bool address_moves = false;                  ///< of a take-over: slurmctld's address will be made to lead to us
  bool separate_limits = false;                ///< the site accepts that each controller counts only its own jobs
};

/// "24.11". Errors: einval.
Result<std::uint16_t> protocol_of_release(const std::string& release);

/// Equal to the state's own where there is nothing to do. slurms_next_id: the next number that Slurm gives to a job.
/// Errors: einval, with what is allowed.
Result<state::Migration> after_order(const state::ClusterState& state, const Order& order,
                                     std::uint32_t slurms_next_id);

/// When the phase under way has been done. For a roll-back that is asked for, `none` is the wait for quiet.
state::Migration after_phase(state::Migration migration);
/// When it cannot be done; not for `adopting`, which has no way back.
state::Migration after_failure(state::Migration migration, std::string why);

}  // namespace flurm::migrate
