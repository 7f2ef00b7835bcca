// noded/context/own_cpus.hpp — TaskPluginParam=SlurmdOffSpec: the daemon keeps off the cores that a node reserves.
#pragma once
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// Moves all threads of this process, and so whatever they start, off the CPUs of CoreSpecCount or CpuSpecList where
/// the option says so, and back where it no longer does. Logs what it does, and what it cannot do. Loop thread only.
void choose_own_cpus(const NodeSetup& setup);

}  // namespace flurm::noded
