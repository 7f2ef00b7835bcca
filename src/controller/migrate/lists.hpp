// migrate/lists.hpp — one queue and one list of nodes, of what two controllers have.
#pragma once
#include "handlers/context/controller.hpp"
#include "migrate/slurm.hpp"

namespace flurm::migrate {

/// slurmctld's answer to this request would lack something.
bool has_part(const state::ClusterState& ours, wire::MsgType request);

/// slurmctld is asked as SlurmUser, so what the caller may not see is taken out here. While it does not answer there is
/// an error and no half list, in which its jobs would look finished. Not to be sent: a take-over came between.
io::Task<ctld::Answer> joined_list(ctld::Controller& controller, Slurm slurm, ctld::Call call);

}  // namespace flurm::migrate
