// state/imex_channels.hpp — switch/nvidia_imex: each job has a channel until its nodes have cleaned it up.
#pragma once
#include <cstdint>
#include <optional>

#include "state/cluster_state.hpp"

namespace flurm::state {

/// The lowest free channel; 0 if jobs need none; nullopt if all are in use.
std::optional<std::uint32_t> find_imex_channel(const ClusterState& state);

}  // namespace flurm::state
