// leader/member_loads.hpp — samples the load of the federation's members for least-loaded routing.
#pragma once
#include "federation/routing.hpp"
#include "leader/controller_context.hpp"

namespace flurm::ctld {

/// Asks each reachable member for its nodes, as sinfo does. One that does not respond is left out.
io::Task<fed::Loads> sample_member_loads(ControllerContext& context);

}  // namespace flurm::ctld
