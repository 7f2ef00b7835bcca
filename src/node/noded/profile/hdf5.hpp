// noded/profile/hdf5.hpp — runs flurmhdf5, so that neither the library nor a user's file is opened in the daemon.
#pragma once
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// `state` has a profile. Errors: io, node_execve_failed, timed_out.
io::Task<Result<void>> append_to_hdf5(NodeContext& node, exec::StepState state,
                                      std::vector<exec::ProfileSample> samples);

}  // namespace flurm::noded
