// hdf5_profile/writer.hpp — a step's profile on one node, as an HDF5 file.
// Source: slurm 26.05 src/plugins/acct_gather_profile/hdf5.
#pragma once
#include "base/result.hpp"
#include "exec/step_profile.hpp"

namespace flurm::hdf5_profile {

/// Creates the user's directory, becomes the user for good, and appends the samples. The file of an earlier run of the
/// job is replaced. Errors: io, eperm.
Result<void> append(const exec::ProfileBatch& batch);

}  // namespace flurm::hdf5_profile
