// exec/job_directory.hpp — opens a job's directory in the spool, which users may be able to write.
#pragma once
#include <string>

#include "base/result.hpp"
#include "exec/trusted_dir.hpp"

namespace flurm::exec {

/// An existing one that no other user controls. Errors: as of TrustedDir.
Result<TrustedDir> open_job_directory(const std::string& path);
/// Creates it unless there is such a one; see TrustedDir::claim_directory(). Another step may remove it as long as it
/// is empty: see enter_shared_directory(). Errors: as of TrustedDir.
Result<TrustedDir> claim_job_directory(const std::string& path);

}  // namespace flurm::exec
