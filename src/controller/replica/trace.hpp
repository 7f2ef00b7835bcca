// replica/trace.hpp — the events "trace.*" of DebugFlags. The state machine is pure and logs nothing, so they are read
// from the difference that a command has made.
#pragma once
#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// Whether a flag asks for any of them. Keeping the state of before costs each command a copy of what it changes.
bool traces_changes();
void trace_changes(const state::ClusterState& before, const state::ClusterState& after);

}  // namespace flurm::ctld
