// noded/context/helper_plan.hpp — the cgroup, limits and devices of a job's helper.
#pragma once
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// A launch that serves files, with the limits of the whole job. If this daemon has not seen the job's credential, the
/// helper has only the limits that the job's cgroup has already, and none of the node's GRES devices.
/// sluid: of a job that the node may not know. Errors: node_setup_environment (the limits cannot be applied).
Result<exec::HelperLaunch> plan_helper(NodeContext& node, exec::Identity user, std::uint32_t job_id,
                                       std::uint64_t sluid = 0);

}  // namespace flurm::noded
