// noded/context/spec_override.hpp — TaskPluginParam=SlurmdSpecOverride: jobs get nothing that the daemon's cgroup
// lacks.
#pragma once
#include "noded/context/node_context.hpp"
#include "wire/msg/node_registration.hpp"

namespace flurm::noded {

/// With that option, reports the missing CPUs and memory as reserved.
void report_spec_override(const NodeSetup& setup, wire::NodeRegistrationStatus& status);

}  // namespace flurm::noded
