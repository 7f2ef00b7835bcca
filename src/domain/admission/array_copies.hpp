// admission/array_copies.hpp — a bound on what taking an array apart may cost.
//
// A task that gets a record of its own while it waits copies the array's dependencies, and the array's list of tasks is
// copied for each. Tasks that simply start have no dependencies left. All errors are pathname_too_long.
#pragma once
#include <cstdint>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

/// Of a request that changes the tasks which it names one by one. `dependencies`: that it gives them, if any.
Result<void> check_array_copies(const state::ClusterState& state, std::span<const state::Target> targets,
                                const std::vector<model::Dependency>* dependencies = nullptr);

/// With `aftercorr` among its dependencies an array takes itself apart.
Result<void> check_corresponding_copies(const std::vector<model::Dependency>& dependencies, std::uint32_t tasks);

}  // namespace flurm::ctld
