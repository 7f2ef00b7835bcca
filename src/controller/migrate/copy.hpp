// migrate/copy.hpp — what our state would be after a take-over, and how that differs from what slurmctld says.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "migrate/slurm.hpp"
#include "migrate/state_folder.hpp"

namespace flurm::migrate {

struct Copy {
  std::shared_ptr<const state::ClusterState> state;  ///< with the jobs of both
  handover::Import import;                           ///< without its commands
};

/// Any thread; blocks.
Result<handover::Import> read_import(const StateFolder& folder, const state::ClusterState& ours,
                                     const conf::Config& config, handover::Part part);
/// Applies commands outside the log. Errors: that of the first one that is rejected.
Result<void> apply_all(state::ClusterState& state, std::vector<state::Command> commands, TimeS now);
/// Any thread; blocks. Scripts are left out.
Result<Copy> make_copy(const StateFolder& folder, const state::ClusterState& ours, const conf::Config& config,
                       TimeS now);

/// "job 12: partition is debug in Slurm, long in the copy". What is our own, or our doing, is left out.
std::vector<std::string> differences(const Lists& slurm, const state::ClusterState& copy,
                                     const state::ClusterState& ours);

}  // namespace flurm::migrate
