// exec/pmix_directory.hpp — <spool>/pmix.<job>.<step>, where a step's PMIx server has its files. enroot mounts it into
// containers by this name. (slurm 26.05 plugins/mpi/pmix/pmixp_info.c)
#pragma once
#include <cstdint>
#include <string>

#include "base/result.hpp"
#include "exec/identity.hpp"
#include "exec/step_key.hpp"

namespace flurm::exec {

/// job_directory, mpi_job_id: as in StepLaunch. The node daemon has verified that job ID.
std::string pmix_directory(const std::string& job_directory, const StepKey& key, std::uint32_t mpi_job_id);

/// Replaces what an earlier run has left. Errors: node_fork_failed.
Result<void> make_pmix_directory(const std::string& path, const Identity& owner);

/// Blocks for as long as its user's files take. Errors: io (something is left).
Result<void> remove_pmix_directory(const std::string& path);

}  // namespace flurm::exec
