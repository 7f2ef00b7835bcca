// http_api/account_tree.hpp — accounts with their usage, as in sshare, and their jobs, as in squeue. Any thread.
#pragma once
#include "http_api/records.hpp"

namespace flurm::api {

/// In the order of sshare. `with_unlisted` adds the accounts of visible jobs that have no visible association.
Report account_list(const State& state, const Viewer& viewer, bool with_unlisted);

}  // namespace flurm::api
