// http_api/orders.hpp — commits a command that has no request in Slurm's protocol.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// Audits it as the viewer's, and has the scheduler look at the result. Errors: those of the log and of the command.
io::Task<Result<void>> commit_order(ctld::Controller& controller, const Asked& asked, state::Command command);

}  // namespace flurm::api
