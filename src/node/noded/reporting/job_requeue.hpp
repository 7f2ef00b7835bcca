// noded/reporting/job_requeue.hpp — has a job requeued that a fault of this node has kept from starting.
#pragma once
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// The restart count of the run that is here. After a separate prolog alone, only the credential has it. kNoVal32: not
/// known.
std::uint32_t run_of(const NodeJob& job);

/// Call it after the node has been drained. The job is not held. If its script has not started anywhere, --no-requeue
/// does not apply. Nothing happens if the run is over, or has been replaced. False if the controller refuses.
io::Task<bool> requeue_elsewhere(NodeContext& node, NodeJobPtr job);

}  // namespace flurm::noded
