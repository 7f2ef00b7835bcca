// acct/shared_limits.hpp — whether other jobs can use up a limit that applies to a job.
#pragma once
#include "acct/policy.hpp"

namespace flurm::acct {

bool has_shared_limit(const Books& books, const Claimant& job);

}  // namespace flurm::acct
