// stepd/job_helper.hpp — `flurmstepd --job-helper`; see exec/job_helper_messages.hpp.
#pragma once

namespace flurm::stepd {

/// The whole life of such a process. Like a supervisor, it stays root and outlives everything that it has started.
/// Returns the exit status.
int run_job_helper();

}  // namespace flurm::stepd
